using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Dashboard.Pages.Patching;

/// <summary>What the applications of one machine still need, before their helper scripts or commands can run.</summary>
/// <param name="Names">The applications that have an update, or may have one.</param>
/// <param name="Codes">Their <see cref="ApplicationRow.Needs"/>.</param>
/// <param name="NoProtection">Why the machine can have no snapshot or backup; null when nothing is known against that.</param>
public sealed record HelperNeeds(IReadOnlyList<string> Names, IReadOnlyList<string> Codes, string? NoProtection)
{
    /// <summary>Nothing is needed.</summary>
    public static HelperNeeds None { get; } = new([], [], null);

    /// <summary>True when nothing is needed.</summary>
    public bool IsEmpty => Codes is [] && NoProtection is null;

    /// <summary>True when an update would not be refused. It also runs without a known newest version.</summary>
    public bool CanRun => NoProtection is null && Codes.All(code => code is ApplicationRow.AskForges);

    /// <summary>Those of a machine.</summary>
    /// <param name="machine">The machine.</param>
    /// <param name="items">Its images and applications.</param>
    /// <param name="protection">Its protection; null when that was not read.</param>
    public static HelperNeeds Of(AgentRow machine, IEnumerable<ApplicationRow> items, ProtectionView? protection)
    {
        ApplicationRow[] due = [.. items.Where(item => UpdateSourceKind.Of(item.Source).NeedsCommands && UpdateSelection.IsDue(item))];
        if (due is [])
        {
            return None;
        }

        var noProtection = protection switch
        {
            _ when !UpdateSaving.IsForRole(machine.ProxmoxRole) => "This machine is in no known VM. If it is a VM, connect its host.",
            { Effective.Method: ProtectionMethod.None } => "Its protection is switched off. Choose a snapshot or a backup.",
            { Unprotected: [var gap, ..] } => gap.Message,
            { NoSnapshot: { } cause, NoBackup: not null } => $"It can have neither: {cause.TrimEnd('.')}.",
            _ => null,
        };
        string[] names = [.. due.Select(item => item.Name.Split(':', 2)[^1])];
        return new(names, [.. due.SelectMany(item => item.Needs ?? []).Distinct()], noProtection);
    }
}
