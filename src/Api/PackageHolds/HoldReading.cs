using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Settings;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.PackageHolds;

/// <summary>Judges changes of holds, and reads what <see cref="HoldChecks"/> decides from.</summary>
internal static class HoldReading
{
    private const int MostPending = 1000;

    /// <summary>The grain of all holds.</summary>
    public static IPackageExceptionsGrain Holds(this IGrainFactory grains) => grains.GetGrain<IPackageExceptionsGrain>(0);

    /// <summary>Makes a new hold. For a VM with an agent inside, the machine is that agent's.</summary>
    public static ExceptionRecord HoldOn(this PackageExceptionChange asked, Target machine, string id, Requester who, DateTimeOffset now) =>
        new()
        {
            Id = ExceptionId.Parse(id),
            Target = KeyOf(machine),
            AgentId = machine.Id,
            PackageNames = asked.PackageNames!,
            Reason = asked.Reason?.To,
            ExpiresAt = asked.ExpiresAt?.To,
            CreatedBy = who.Name,
            CreatedAt = now,
        };

    /// <summary>Judges a new hold. Only its warning needs a read of the machine's pending updates.</summary>
    public static async Task<Judged<IReadOnlyList<ExceptionRecord>>> JudgeNew(
        this ExceptionRecord hold, Target machine, IReadOnlyList<ExceptionRecord> stored, GroupRules rules, Requester who,
        IGrainFactory grains, bool warns = true)
    {
        var name = NameOf(machine);
        var held = await grains.HeldOn(machine, stored, rules, hold.CreatedAt);
        if ((who.Refused(machine.Cluster) ?? HoldChecks.TooMany(name, held, held.Union(hold.PackageNames)).ToResult()) is { } problem)
        {
            return problem;
        }

        Judged<IReadOnlyList<ExceptionRecord>> judged = HoldRules.Add(stored, hold, hold.CreatedAt);
        var doubt = warns ? HoldChecks.Doubt(name, hold.PackageNames, held, await grains.PendingOn(machine)) : null;
        return doubt is null ? judged : judged with { Warnings = [doubt] };
    }

    /// <summary>Judges a change of a hold.</summary>
    public static async Task<Judged<IReadOnlyList<ExceptionRecord>>> JudgeChange(
        this ExceptionRecord hold, PackageExceptionChange change, IReadOnlyList<ExceptionRecord> stored, GroupRules rules, Requester who,
        IGrainFactory grains, DateTimeOffset now)
    {
        var problem = who.Refused(hold.Target.Cluster);
        var isOver = hold.IsExpired(now) && change.ExpiresAt is null;
        if (problem is null && !isOver && await grains.Find(hold.AgentId, ClusterScope.All) is [var target])
        {
            var others = await grains.HeldOn(target, [.. stored.Where(other => other.Id != hold.Id)], rules, now);
            var before = hold.IsExpired(now) ? others : others.Union(hold.PackageNames);
            problem = HoldChecks.TooMany(NameOf(target), before, others.Union(change.PackageNames ?? hold.PackageNames)).ToResult();
        }

        if (problem is not null)
        {
            return problem;
        }

        return HoldRules.Change(stored, hold.Id, change, now);
    }

    /// <summary>Refuses a group with which one of its members holds too much.</summary>
    public static async Task<Refusal?> TooManyWith(
        this IGrainFactory grains, Group group, GroupRules before, IReadOnlyList<ExceptionRecord> stored, DateTimeOffset now)
    {
        var after = new GroupRules([.. before.All.Where(other => other.Name != group.Name), group]);
        var holds = stored.Where(hold => !hold.IsExpired(now))
            .SelectMany(hold => hold.PackageNames, (hold, name) => (hold.Target, Name: name))
            .ToLookup(held => held.Target, held => held.Name);

        // As a rule the sum of all is far below the limit, and the fleet need not be read.
        var most = after.All.Sum(each => each.HeldPackages.Count) + holds.Select(own => own.Count()).DefaultIfEmpty().Max();
        if (group.HeldPackages.Count is 0 || most <= PackagePattern.MaxCount)
        {
            return null;
        }

        var members = (await grains.ReadMembers(after, [])).Where(member => member.Groups.Contains(group.Name));
        return members.Select(member => HoldChecks.TooMany(member.Name, Held(before, member), Held(after, member)))
            .FirstOrDefault(refusal => refusal is not null);

        IEnumerable<string> Held(GroupRules rules, FleetMember member) =>
            rules.Holds(rules.Of(member.Rows)).SelectMany(hold => hold.PackageNames).Concat(holds[KeyOf(member.Target)]);
    }

    /// <summary>What the machines of some holds are called. Each of their clusters is read once.</summary>
    public static async Task<Dictionary<ExceptionTarget, string>> NamesOf(this IGrainFactory grains, IReadOnlyList<ExceptionRecord> holds)
    {
        var names = new Dictionary<ExceptionTarget, string>();
        var clusters = holds.Select(hold => hold.Target.Cluster).Intersect(await grains.SeenClusters(ClusterScope.All));
        foreach (var cluster in await Task.WhenAll(clusters.Select(grains.ReadView)))
        {
            foreach (var host in cluster.Nodes)
            {
                names[ExceptionTarget.Of(cluster.Id, null, host.Name)] = host.Hostname ?? host.Name.Value;
                foreach (var guest in host.Guests ?? [])
                {
                    names[ExceptionTarget.Of(cluster.Id, guest.Vmid, host.Name)] = guest.Name;
                }
            }
        }

        return names;
    }

    /// <summary>
    /// Makes the checks of those sources due whose items a hold names: only a check tells what is held or accepted. Nobody waits for
    /// it, and after a failure the daily check does the same.
    /// </summary>
    public static void CheckSourcesSoon(this IGrainFactory grains, ExceptionRecord hold, IReadOnlyList<string> names)
    {
        foreach (var source in UpdateSourceList.FoundByCheck.Select(kind => kind.Name))
        {
            if (names.Any(name => SourcePatterns.IsFor(name, source)))
            {
                grains.GetGrain<IClusterGrain>(hold.Target.Cluster.Value).CheckSoon(hold.AgentId, source).Ignore();
            }
        }
    }

    /// <summary>What a machine is called.</summary>
    public static string NameOf(Target target) => target.Guest?.Name ?? target.Node.Hostname ?? target.Node.Name.Value;

    /// <summary>What the holds of a machine are stored under.</summary>
    public static ExceptionTarget KeyOf(Target target) => ExceptionTarget.Of(target.Cluster, target.Guest?.Vmid, target.Node.Name);

    // All that a machine and its groups hold.
    private static async Task<string[]> HeldOn(
        this IGrainFactory grains, Target target, IReadOnlyList<ExceptionRecord> holds, GroupRules rules, DateTimeOffset now)
    {
        var ofGroups = rules.Holds(await grains.GroupsOf(rules, target)).SelectMany(hold => hold.PackageNames);
        return [.. HoldRules.For(holds, KeyOf(target), now).SelectMany(hold => hold.PackageNames).Union(ofGroups)];
    }

    // The names of a machine's pending updates; null when they are not all known.
    private static async Task<string[]?> PendingOn(this IGrainFactory grains, Target target)
    {
        var page = await grains.GetGrain<IUpdatesGrain>(0).List(new(0, MostPending) { AgentId = target.Id });
        var counted = (target.Guest is null ? target.Node.Patches : target.Guest.Patches)?.Pending;
        if (counted is null || page.Total < counted || page.Total > MostPending)
        {
            return null;
        }

        return [.. page.Items.Select(update => update.Package)];
    }
}
