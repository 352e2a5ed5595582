using System.Text.RegularExpressions;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Ctl.Vulnerabilities;

/// <summary>Writes commands that can be pasted into a shell. Names come from guests, so only plain ones are used.</summary>
/// <param name="fleet">The rows of all machines, with <c>id</c>, <c>name</c> and <c>vm_agent</c>.</param>
internal sealed partial class FixCommands(IReadOnlyList<Answer<GuestRow>> fleet)
{
    /// <summary>The most machines in one command.</summary>
    public const int MostMachines = 200;

    // A VM and the agent inside it are one machine.
    private readonly ILookup<string?, string?> idsByName = fleet.ToLookup(
        machine => machine.Text(row => row.Name), machine => machine.Text(row => row.VmAgent) ?? machine.Text(row => row.Id));

    public static async Task<FixCommands> Read(NannyServer server, CancellationToken cancellation) =>
        new(await server.List<GuestRow>("api/agents?fields=id,name,vm_agent", cancellation));

    /// <summary>The command that updates some packages, and restarts the services that use them unless the machines are nodes.</summary>
    public string Install(IReadOnlyCollection<MachineName> machines, IEnumerable<string> packages)
    {
        var only = string.Join(' ', packages.Distinct().Select(package => $"--only {Word(package)}"));
        return $"nannyctl install {Named(machines)} {only}{AddReboots(machines)}";
    }

    /// <summary>The command that installs all updates.</summary>
    public string InstallAll(IReadOnlyCollection<MachineName> machines) => $"nannyctl install {Named(machines)}{AddReboots(machines)}";

    /// <summary>The command that restarts machines.</summary>
    public string Restart(IEnumerable<MachineName> machines) => $"nannyctl reboot {Named(machines)}";

    private static string? AddReboots(IEnumerable<MachineName> machines) =>
        machines.All(machine => machine.IsHost) ? null : " --restart-services";

    private static string Word(string text) =>
        PlainWord().IsMatch(text) ? text : $"'{Safe.Line(text).Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private string Named(IEnumerable<MachineName> machines) => string.Join(' ', machines.Take(MostMachines).Select(NameOf));

    private string NameOf(MachineName machine)
    {
        var isOnlyOne = idsByName[machine.Name].Distinct().SequenceEqual([machine.AgentId]);
        return isOnlyOne && PlainName().IsMatch(machine.Name) ? machine.Name : Word(machine.AgentId);
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._+:-]*\z")]
    private static partial Regex PlainWord();

    // Not a guest's number, and no short form of an id.
    [GeneratedRegex(@"\A(?!(guest-)?(lxc|qemu)-[0-9])[A-Za-z][A-Za-z0-9.-]*\z")]
    private static partial Regex PlainName();
}
