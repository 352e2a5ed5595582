using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

// The machine's images and applications.
public partial class AgentDetails
{
    private const int MostAsked = 10;

    private readonly Reading<IReadOnlyList<ApplicationRow>> applications = new();

    // Most machines have none, and their pages do not ask.
    private bool MayHaveApplications =>
        row?.Facets?.Applications is { Code: not (FacetCode.NoApplications or FacetCode.NotCovered) } && row is not HostRow;

    private int HeldApplications => (applications.Value ?? []).Count(
        item => MayHaveApplications && item.State is ApplicationState.Newer && selection.IsHeld(item.Name));

    private string? GuestSettingsPage =>
        Rights.Everywhere.HasFlag(Powers.Administer) ? $"/settings/guests?scope={Uri.EscapeDataString(row!.Id)}" : null;

    private static string LineOf(ApplicationRow item)
    {
        var kind = UpdateSourceKind.Of(item.Source);
        if (kind.VersionsAreDigests)
        {
            return $"{item.Name} gets the image {Show.Version(item.Newest)} of {item.Origin}.";
        }

        if (kind.NeedsCommands)
        {
            return $"{item.Name}: {item.Origin ?? "its update command"} runs as root, after a snapshot or backup.";
        }

        return $"{item.Name} gets the version {Show.Version(item.Newest)}.";
    }

    private static string[] SourcesOf(IEnumerable<ApplicationRow> items) => [.. items.Select(item => item.Source).Distinct()];

    private async Task ReadApplications(string id)
    {
        if (MayHaveApplications)
        {
            await Read(applications, $"/api/applications?agent_id={id}&per_page=1000");
        }
    }

    private async Task CheckApplications()
    {
        var check = new PatchRequest(row!.Id, "dry-run") { Sources = SourcesOf(applications.Value ?? []) };
        await Do(HttpMethod.Post, "/api/patches", check, "Checking applications.");
    }

    private async Task InstallApplications(ApplicationRow[] items)
    {
        var lines = items.Take(MostAsked).Select(item => Show.Line(LineOf(item), 500)).ToList();
        if (items.Length > MostAsked)
        {
            lines.Add($"And {items.Length - MostAsked} more.");
        }

        lines.Add("They are restarted, and are down for a moment.");
        if (await Dialogs.Confirm($"Update the applications of {AgentRow.NameOf(row!)}?", string.Join('\n', lines), "Update"))
        {
            var order = new PatchRequest(row!.Id, "apply") { Sources = SourcesOf(items) };
            await Follow(await Client.Send(HttpMethod.Post, "/api/patches", order), InstallDialog.PageOf);
        }
    }
}
