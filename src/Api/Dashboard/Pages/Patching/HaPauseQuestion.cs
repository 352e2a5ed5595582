using MudBlazor;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Patching;

/// <summary>Asks before the rehearsal of containers that HA manages.</summary>
internal static class HaPauseQuestion
{
    private const int MostNamed = 5;

    /// <summary>Gives the request's <c>pause_ha</c>; null when the person does not want the rehearsal then.</summary>
    public static async Task<bool?> Ask(IDialogService dialogs, IEnumerable<AgentRow> containers)
    {
        string[] managed = [.. containers.Where(row => row is GuestRow { HaManaged: true }).Select(AgentRow.NameOf)];
        if (managed is [])
        {
            return false;
        }

        return await Confirm(dialogs, managed) ? true : null;
    }

    /// <summary>Asks whether HA may be paused for these containers.</summary>
    public static Task<bool> Confirm(IDialogService dialogs, string[] managed)
    {
        var text = $"HA manages {Wording.FirstOf(managed, MostNamed)}. A container is locked while it is copied, so HA must ignore it "
            + "for that time. It keeps running, and HA gets it back as soon as the copy exists.\n"
            + "If its host fails during the copying, HA does not start it on another host. It starts when its host is back.\n"
            + "On LVM-thin the copying takes seconds, and HA is not paused.";
        return dialogs.Confirm("Pause HA during the copying?", text, "Pause HA and try it", dangerous: true);
    }
}
