using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Machines;

/// <summary>Says which agents change nothing, and how to end that.</summary>
internal static class WatchOnlyLine
{
    /// <summary>The names of the hosts and machines that only watch. A guest stands for its host.</summary>
    public static string[] Hosts(IEnumerable<Machine> machines) =>
    [
        .. machines.Where(machine => machine.Row.WatchOnly).Select(machine => machine.Guest?.ProxmoxNodeName ?? machine.Name).Distinct(),
    ];

    /// <summary>The line for those names; null for none.</summary>
    public static string? Of(IReadOnlyList<string> hosts) => hosts is []
        ? null
        : $"Watch only, so nothing is changed there or in its guests: {Sentences.Some(hosts)}. To end that, run there: {WatchOnly.EndLine}";
}
