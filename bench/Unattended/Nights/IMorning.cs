namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The statuses and reports that the owner finds after the night.</summary>
internal interface IMorning
{
    bool ShowsAsFine(Guest guest);

    /// <summary>Finds the text of an unresolved failure report that names the guest.</summary>
    string? FindReport(Guest guest);

    string? FindReportOfNode();
}
