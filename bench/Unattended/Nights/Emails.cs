namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>A rival's error emails. A rival shows no status, so any email that names a machine counts as its report.</summary>
internal sealed class Emails(List<string> texts) : IMorning
{
    public bool ShowsAsFine(Guest guest) => false;

    public string? FindReport(Guest guest) => Find(guest.Name);

    public string? FindReportOfNode() => Find(Lab.Node);

    private string? Find(string machine) => texts.Find(text => text.Contains(machine, StringComparison.Ordinal));
}
