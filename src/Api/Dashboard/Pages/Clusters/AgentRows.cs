using System.Text.Json;
using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>Hosts, guests and machines as <c>/api/agents</c> answers them: which kind a row is, its role says.</summary>
internal static class AgentRows
{
    private static readonly JsonSerializerOptions Json =
        new(JsonSerializerDefaults.Web) { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    /// <summary>One row.</summary>
    /// <exception cref="JsonException">It is none.</exception>
    public static AgentRow Read(JsonElement row) => row.GetProperty("proxmox_role").GetString() switch
    {
        "host" => row.Deserialize<HostRow>(Json)!,
        "guest" => row.Deserialize<GuestRow>(Json)!,
        _ => row.Deserialize<MachineRow>(Json)!,
    };

    /// <summary>What a row is, in Proxmox's words.</summary>
    public static string KindOf(AgentRow row) => row switch
    {
        GuestRow { ProxmoxType: "lxc" } guest => $"CT {guest.ProxmoxVmid}",
        GuestRow guest => $"VM {guest.ProxmoxVmid}",
        HostRow => "Host",
        _ => "Machine",
    };

    /// <summary>What a row is and where, in a few words.</summary>
    public static string PlaceOf(AgentRow row) => row switch
    {
        GuestRow guest => $"{KindOf(guest)} on {Show.Line(guest.ProxmoxNodeName, 60)}",
        HostRow host => $"host of {Show.Line(host.ProxmoxCluster, 60)}",
        _ => "machine outside Proxmox VE",
    };

    /// <summary>Proxmox VE's version without the package's name and its build: <c>9.2.11</c> of <c>pve-manager/9.2.11/…</c>.</summary>
    public static string VersionOf(string? text) =>
        Show.Line(text?.Split('/') is [_, var version, ..] ? version : text ?? Show.Unknown, 40);

    /// <summary>A filter: the guests of a cluster.</summary>
    public static string GuestsOf(ClusterId cluster) => $"proxmox_role=='guest'&&id~{AgentFilter.Quote($"{cluster}-")}";

    /// <summary>Where a row's page is.</summary>
    public static string PageOf(AgentRow row) => PageLinks.ToMachine(row);

    /// <summary>Whether anything can be done with it from here.</summary>
    public static bool IsManaged(AgentRow row) =>
        row is not (GuestRow { GuestAgent: "off", VmAgent: null } or GuestRow { NotCovered: not null });

    /// <summary>Whether updates can be installed on it from here.</summary>
    public static bool TakesUpdates(AgentRow row) =>
        IsManaged(row) && !row.WatchOnly && row is not GuestRow { GuestAgent: "checks", VmAgent: null };

    /// <summary>The address of the first hosts and machines whose agents only watch.</summary>
    public static string Watching => First("watch_only==true&&proxmox_role!='guest'", 20);

    /// <summary>Rows from the first-th on, of those that a query selects: read by pages, which is how the API has them.</summary>
    /// <param name="client">The API.</param>
    /// <param name="query">Parameters of the list, without its pages.</param>
    /// <param name="first">How many to leave out.</param>
    /// <param name="count">How many are wanted.</param>
    /// <returns>Them, and how many there are in all, null where that is not known; or why they can't be read.</returns>
    public static async Task<(IReadOnlyList<AgentRow> Rows, int? Total, ApiProblem? Problem)> ReadPage(
        IDashboardClient client, string query, int first, int count)
    {
        var (rows, total) = (new List<AgentRow>(), (int?)null);
        for (var page = (first / PerPage) + 1; (page - 1) * PerPage < Math.Min(first + Math.Max(1, count), total ?? int.MaxValue); page++)
        {
            var answer = await client.Get($"/api/agents?{query}&page={page}&per_page={PerPage}");
            if (answer.Problem is { } problem)
            {
                return ([], null, problem);
            }

            total = answer.Total ?? throw new JsonException("The list does not say how long it is.");
            rows.AddRange(answer.Read().EnumerateArray().Select(Read));
        }

        return ([.. rows.Skip(first % PerPage).Take(count)], total, null);
    }

    /// <summary>The address of the first rows that a filter selects.</summary>
    public static string First(string filter, int count, string sort = "name") =>
        $"/api/agents?filter={Uri.EscapeDataString(filter)}&sort={sort}&per_page={count}";

    /// <summary>The rows that were read from such an address.</summary>
    public static IReadOnlyList<AgentRow> Rows(this Reading<JsonElement[]> reading) => [.. (reading.Value ?? []).Select(Read)];

    private const int PerPage = 100;
}
