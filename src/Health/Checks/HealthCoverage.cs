using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Checks;

/// <summary>What a machine's health checks cover, so that its owner knows how much a pass is worth.</summary>
/// <param name="Checked">What is compared before and after each change, one line for each kind.</param>
/// <param name="NotChecked">What could break without a failed check, with the reason.</param>
public sealed record HealthCoverage(IReadOnlyList<string> Checked, IReadOnlyList<string> NotChecked)
{
    private const int MostNamed = 12;

    /// <summary>Describes the coverage from the results before a change.</summary>
    public static HealthCoverage Describe(IReadOnlyList<ProbeResult> before)
    {
        if (before.FindSilence() is { } silence)
        {
            return new([], [$"Everything, because the machine did not answer: {silence}"]);
        }

        var results = before.ToChecks();
        var passed = Array.FindAll(results, result => result.Passed);
        return new(ListChecked(passed), ListNotChecked(results, passed));
    }

    private static List<string> ListChecked(HealthResult[] passed)
    {
        var lines = new List<string>();
        Add(lines, "Services", passed.Select(result => result.Kind is ProbeKind.OneShot ? null : result.Id.Service));
        Add(lines, "Containers", FindIds(passed, CheckType.Container).Select(id => id.Name));
        Add(lines, "Open ports", passed.Where(result => result.Id.IsPort).Select(result => NamePort(result.Id)));
        Add(lines, "Sites", FindIds(passed, CheckType.Site).Select(NameSite));
        Add(lines, "Greetings", FindIds(passed, CheckType.Greeting).Select(id => $"{id.Name} on port {id.Port}"));
        Add(lines, "SQLite databases", FindIds(passed, CheckType.DatabaseFile).Select(id => id.Name));
        Add(lines, "Lookups at its DNS server", passed.Select(NameQuery));
        Add(lines, "Network", passed.Select(NameNetworkState));
        Add(lines, "Firewall chains", FindIds(passed, CheckType.FirewallChain).Select(id => id.Name));
        Add(lines, "Proxmox VE", FindIds(passed, CheckType.WebInterface).Select(id => $"{id}"));
        Add(lines, "Storages", FindIds(passed, CheckType.Storage).Select(id => id.Name).Where(name => name is not ""));
        Add(lines, "Bridge and bond ports", FindIds(passed, CheckType.NetworkPort).Select(id => id.Name));
        Add(lines, "Corosync links", FindIds(passed, CheckType.CorosyncLink).Select(id => id.Name));
        Add(lines, "Drivers", FindIds(passed, CheckType.PciDriver).Select(id => id.Name));
        Add(lines, "Devices of guests", FindIds(passed, CheckType.GuestDevice).Select(id => id.Name));
        Add(lines, "Your own checks", FindIds(passed, CheckType.Other).Select(id => id.Name));
        if (FindIds(passed, CheckType.Packages).Any())
        {
            lines.Add("Half-installed packages");
        }

        return lines;
    }

    private static List<string> ListNotChecked(HealthResult[] results, HealthResult[] passed)
    {
        var lines = results.SelectMany(result => result.Omitted?.Split('\n') ?? []).ToList();
        var requested = results.Where(result => result.Id.IsRequest).Select(result => result.Id.RequestPort.Port).ToHashSet();
        var onlyOpen = passed.Where(result => result.Id.IsPort && !requested.Contains(result.Id.Port));
        Add(lines, "Whether these ports answer correctly, because they get no requests", onlyOpen.Select(result => NamePort(result.Id)));

        var sites = FindIds(results, CheckType.Site).ToLookup(id => id.Port);
        var onlyDefault = sites.Where(port => port.All(id => id.Name is "")).Select(port => $"port {port.Key}");
        Add(lines, "Named sites, because only the default site was found", onlyDefault);

        var refusing = passed.Where(result => result is { Id.Type: CheckType.Site, Status: >= 400 });
        Add(lines, "Sites that only showed the check an error page", refusing.Select(site => $"{NameSite(site.Id)} ({site.Status})"));
        Add(lines, "Checks that were already failing", results.Where(result => !result.Passed).Select(result => result.Id.ToString()));

        if (FindIds(results, CheckType.Storage).Any())
        {
            return [.. lines, "Whether the node's devices and network work correctly under load, and whether stopped guests can start"];
        }

        if (FindIds(passed, CheckType.DnsServer).Any() && !FindIds(passed, CheckType.DnsLookup).Any())
        {
            lines.Add("Real DNS lookups, because no name was found that the DNS server resolves");
        }

        if (!FindIds(results, CheckType.NameResolution).Any())
        {
            lines.Add("Name resolution, because its package sources name no host to look up");
        }

        if (!FindIds(results, CheckType.Unit).Any())
        {
            lines.Add("Services without a port, because the machine has no systemd");
        }

        if (!FindIds(results, CheckType.FirewallChain).Any())
        {
            lines.Add("Firewall rules, because none were found in the machine");
        }

        return lines;
    }

    private static IEnumerable<CheckId> FindIds(HealthResult[] results, CheckType type) =>
        results.Select(result => result.Id).Where(id => id.Type == type);

    private static string NamePort(CheckId port) => port.Type is CheckType.TcpPort ? $"{port.Port}" : $"{port.Port}/udp";

    private static string NameSite(CheckId site) => site.Name is "" ? $"the default site on port {site.Port}" : $"{site.Name}:{site.Port}";

    private static string? NameQuery(HealthResult result) => result.Id.Type switch
    {
        CheckType.DnsServer => "localhost",
        CheckType.DnsLookup => result.Id.Name,
        _ => null,
    };

    private static string? NameNetworkState(HealthResult result)
    {
        if (result.Id.Type is CheckType.NameResolution)
        {
            return "name resolution";
        }

        return result.Id is { IsNetworkState: true, Type: not CheckType.FirewallChain } ? result.Id.ToString() : null;
    }

    private static void Add(List<string> lines, string title, IEnumerable<string?> items)
    {
        string[] names = [.. items.OfType<string>().Distinct()];
        if (names is not [])
        {
            lines.Add($"{title}: {Wording.FirstOf(names, MostNamed)}");
        }
    }
}
