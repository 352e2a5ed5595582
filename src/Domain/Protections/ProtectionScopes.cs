using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>Which protection holds for a guest: the request's, over the guest's own, over its groups', over the default.</summary>
public static class ProtectionScopes
{
    /// <summary>The scope of all guests.</summary>
    public const string Default = "default";

    /// <summary>What the scope of a group begins with. A guest's scope is its id.</summary>
    public const string Group = "group:";

    /// <summary>The most scopes.</summary>
    public const int MaxCount = 1000;

    /// <summary>The fewest days for which the snapshot before a release upgrade is kept. Some faults show only at a weekly job.</summary>
    public const int ReleaseKeepDays = 14;

    /// <summary>The name of the group that a scope stands for; null for any other scope.</summary>
    public static string? GroupOf(string scope) => scope.StartsWith(Group, StringComparison.Ordinal) ? scope[Group.Length..] : null;

    /// <summary>True for the scope of all guests, and for that of a group.</summary>
    public static bool IsWide(string scope) => scope is Default || GroupOf(scope) is not null;

    /// <summary>Refuses more scopes than there may be.</summary>
    public static Refusal? TooMany(int count) =>
        count > MaxCount ? new("too-many-protections", $"There may be {MaxCount} at most. Set one for a group instead.") : null;

    /// <summary>The scopes with a snapshot or backup, and reverts, for all guests. A method that a user chose stays as it is.</summary>
    public static Dictionary<string, Protection> TurnedOn(IReadOnlyDictionary<string, Protection> scopes)
    {
        var ofAll = scopes.GetValueOrDefault(Default) ?? new();
        if (ofAll.Method is null)
        {
            ofAll = ofAll with { Method = ProtectionMethod.SnapshotOrBackup, Revert = ofAll.Revert ?? true };
        }

        return new(scopes) { [Default] = ofAll };
    }

    /// <summary>Merges the scopes of a guest. Where its groups differ, the more cautious one counts.</summary>
    public static Protection Of(IReadOnlyDictionary<string, Protection> scopes, string guest, IEnumerable<string> groups)
    {
        var ofGroups = groups.Select(name => scopes.GetValueOrDefault(Group + name)).OfType<Protection>().ToArray();
        var usual = (scopes.GetValueOrDefault(Default) ?? new())
            .Over(new() { Need = ProtectionNeed.Required, Rollback = RollbackRule.WithoutData });
        var meant = ofGroups.Select(protection => AsMeant(protection, usual)).ToArray();
        var cautious = new Protection
        {
            Method = ofGroups.Max(protection => protection.Method),
            Need = meant.Min(protection => protection.Need),
            Rollback = meant.Min(protection => protection.Rollback),
            Revert = ofGroups.Min(protection => protection.Revert),
            Isolate = ofGroups.Min(protection => protection.Isolate),
            RollbackMinutes = ofGroups.Min(protection => protection.RollbackMinutes),
            KeepDays = ofGroups.Max(protection => protection.KeepDays),
            BackupHours = ofGroups.Min(protection => protection.BackupHours),
            KeepBackups = ofGroups.Max(protection => protection.KeepBackups),
            SettleSeconds = ofGroups.Max(protection => protection.SettleSeconds),
            Tries = ofGroups.Max(protection => protection.Tries),
            LookAgainSeconds = ofGroups.Max(protection => protection.LookAgainSeconds),
        };
        Protection?[] layers = [scopes.GetValueOrDefault(guest), cautious, .. ofGroups, scopes.GetValueOrDefault(Default)];
        return layers.OfType<Protection>().Aggregate((narrower, wider) => narrower.Over(wider));
    }

    /// <summary>Joins the services that the scopes of a guest, or the groups of another machine, keep from being restarted.</summary>
    public static string[] NeverRestarted(IReadOnlyDictionary<string, Protection> scopes, Target target, IEnumerable<string> groups)
    {
        string[] own = [Default, GuestOf(target) ?? target.Id, .. groups.Select(name => Group + name)];
        var names = own.SelectMany(scope => scopes.GetValueOrDefault(scope)?.NeverRestart ?? []);
        return [.. names.Distinct().Order(StringComparer.Ordinal)];
    }

    /// <summary>Resolves a switch that <see cref="Protection.Over"/> drops; null where no scope says. Among groups, off wins.</summary>
    public static bool? ResolveSwitch(
        IReadOnlyDictionary<string, Protection> scopes, Target target, IEnumerable<string> groups, Func<Protection, bool?> read)
    {
        return Read(GuestOf(target) ?? target.Id) ?? groups.Min(name => Read(Group + name)) ?? Read(Default);

        bool? Read(string scope) => scopes.TryGetValue(scope, out var protection) ? read(protection) : null;
    }

    /// <summary>Gives an update the protection that holds for its target, or refuses it where a required one can't be had.</summary>
    public static Outcome<OutboxEntry> Apply(
        OutboxEntry entry, Target target, IReadOnlyDictionary<string, Protection> scopes, IEnumerable<string> groups)
    {
        var operation = entry.Operation;
        if (operation.Work is WorkKind.ServiceRestart)
        {
            var probes = ProbesAlone(operation.RequestedBy, target, scopes, groups);
            return entry with { Job = entry.Job with { Protection = probes }, Operation = operation with { Protection = probes.Policy } };
        }

        var guest = GuestOf(target);
        var policy = operation.Protection;
        if (guest is not null && scopes.Count > 0)
        {
            policy = (policy ?? new()).Over(Of(scopes, guest, groups));
        }
        else if (policy?.Revert is null && (Of(scopes, target.Id, groups).Revert ?? operation.DebianSecurity))
        {
            // It is the only part of a protection that also works without a snapshot.
            policy = (policy ?? new()) with { Revert = true };
        }

        entry = Reverts.WithSavedVersions(entry, target, policy);
        if (entry.Job is PatchGuest { IsOfRelease: true, Mode: PatchMode.DryRun } plan)
        {
            var ofUpgrade = OfReleaseUpgrade(operation.Protection, Of(scopes, guest!, groups));
            entry = entry with { Job = plan with { UpgradeProtection = new() { Method = ofUpgrade.Method, Storage = ofUpgrade.Storage } } };
        }

        // Only its job gets this. An installation takes the protection of its plan's operation, and must not get the method none.
        if (operation.Work.IsRehearsal())
        {
            var ofCopy = (policy ?? new()) with { Method = ProtectionMethod.None, Rollback = RollbackRule.Never };
            return entry with { Job = entry.Job with { Protection = new(ofCopy, operation.RequestedBy) } };
        }

        if (operation.Mode is not PatchMode.Apply)
        {
            var mayIsolate = operation.Work is WorkKind.Check && policy is not null && Isolations.FindObstacle(target, policy) is null;
            return mayIsolate ? entry with { Operation = entry.Operation with { MayIsolate = true } } : entry;
        }

        if (operation.Work is WorkKind.ReleaseUpgrade)
        {
            policy = OfReleaseUpgrade(operation.Protection, Of(scopes, guest!, groups));
        }

        policy = GuestAgents.WithSnapshot(policy ?? new(), target.Guest, target.Node);
        var needsChecks = entry.Job is PatchJob { SaveDays: not null } && !target.IsHost;
        if (IsCheckedNode(target))
        {
            policy = policy.Over(ProbesAlone(operation.RequestedBy, target, scopes, groups).Policy);
            needsChecks = true;
        }

        if (!policy.Saves() && policy.Probes is null or [] && !needsChecks)
        {
            return entry;
        }

        if (guest is null && policy.IsRequired())
        {
            return NoGuest(operation.Name);
        }

        // A campaign moves its guests next, and most local disks don't move with a snapshot.
        if (operation.Campaign is not null)
        {
            policy = policy with { KeepDays = 0 };
        }

        var address = target.Guest is null ? target.Node.Host?.PrimaryAddress : target.Guest.IpAddress;
        var guarded = entry with
        {
            Job = entry.Job with { Protection = new(policy, operation.RequestedBy) { Address = address } },
            Operation = operation with { Protection = policy },
        };
        if (target.Machine?.Vm is { } vm && policy.Saves())
        {
            return guarded with { Vm = new(vm.Cluster, vm.Node, vm.Vmid) };
        }

        return guarded;
    }

    /// <summary>The protection of a release upgrade: always a snapshot or backup, which neither request nor scopes can lower.</summary>
    /// <param name="asked">The fields of the request; null for none.</param>
    /// <param name="ofScopes">The merged scopes of its container.</param>
    public static Protection OfReleaseUpgrade(Protection? asked, Protection ofScopes)
    {
        var policy = (asked ?? new()).Over(ofScopes);
        var saving = policy.Saves() ? policy : ofScopes;
        return policy with
        {
            Method = saving.Saves() ? saving.Method : ProtectionMethod.SnapshotOrBackup,
            Need = ProtectionNeed.Required,
            KeepDays = Math.Max(policy.KeepDays ?? 0, ReleaseKeepDays),
        };
    }

    /// <summary>Why a required protection is refused for a host, or for a machine that is in no known VM.</summary>
    public static Refusal NoGuest(string name) =>
        new(JobCode.NoProtection, $"{name} is not a guest, so it has no snapshots. With if-possible it is checked.");

    /// <summary>The health checks around a reboot; null for a node with an older agent, and for a VM in which none may run.</summary>
    public static ProtectionOrder? OfRestart(
        OperationRecord restart, Target target, IReadOnlyDictionary<string, Protection> scopes, IEnumerable<string> groups)
    {
        // The server waits a quarter of an hour for a restart.
        const int MostTries = 10;
        if ((target.IsHost && !IsCheckedNode(target)) || (target.Guest is { } guest && !GuestAgents.TakesCommands(guest)))
        {
            return null;
        }

        var order = ProbesAlone(restart.RequestedBy, target, scopes, groups);
        return order with { Policy = order.Policy with { Tries = Math.Min(order.Policy.Tries ?? MostTries, MostTries) } };
    }

    /// <summary>The probes of an update that restarts services and has no protection, from those around a restart.</summary>
    public static ProtectionOrder OfRestartedServices(ProtectionOrder ofReboot) =>
        ofReboot with { Policy = ofReboot.Policy with { Probes = null, LookAgainSeconds = 0 }, OnlyRestartedServices = true };

    private static bool IsCheckedNode(Target target) => target is { IsHost: true, Node.Means.ChecksNode: true };

    private static string? GuestOf(Target target) => target.Guest?.Id ?? target.Machine?.Vm?.Guest;

    /// <summary>The probes of work that installs nothing. A snapshot would have nothing to undo.</summary>
    public static ProtectionOrder ProbesAlone(
        string requestedBy, Target target, IReadOnlyDictionary<string, Protection> scopes, IEnumerable<string> groups)
    {
        var guest = GuestOf(target);
        var policy = Of(scopes, guest ?? target.Id, groups) with { Method = ProtectionMethod.None, Rollback = RollbackRule.Never };
        if (guest is null)
        {
            policy = policy with { Probes = null }; // they are set for guests
        }

        var address = target.Guest is null ? target.Node.Host?.PrimaryAddress : target.Guest.IpAddress;
        return new(policy, requestedBy) { Address = address };
    }

    private static Protection AsMeant(Protection ofGroup, Protection usual)
    {
        if (ofGroup.Saves())
        {
            return ofGroup.Over(usual);
        }

        return ofGroup;
    }
}
