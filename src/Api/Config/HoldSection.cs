using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Config;

/// <summary>
/// The holds that people have set and that have not ended. Those of rollbacks are the state of a machine, which the server ends itself:
/// they are never exported, changed or removed.
/// </summary>
internal sealed class HoldSection(Draft draft) : Section(draft)
{
    /// <summary>The most new holds whose packages are looked for among the pending updates.</summary>
    private const int MostDoubted = 50;

    private readonly Dictionary<Entry, Target> machines = [];
    private int doubted;

    public override string Name => "holds";

    public override string Kind => "hold";

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<HoldEntry>("machine", "cluster");

    private DateTimeOffset Now => Draft.Clock.GetUtcNow();

    private ExceptionRecord[] Holds =>
        field ??= [.. Draft.Stored.Holds.Where(hold => IsSetting(hold, Now) && Who.ClusterScope.Sees(hold.Target.Cluster))];

    /// <summary>True for a hold that belongs in a document. In data format 2, only its versions say that a rollback has made it.</summary>
    public static bool IsSetting(ExceptionRecord hold, DateTimeOffset now) =>
        hold is { IsOfRollback: false, Versions: null } && !hold.IsExpired(now);

    public override Task<List<Thing>> Stored() => Task.FromResult(Holds.Select(ThingOf).ToList());

    // A hold has no name. It is the entry's if it has the same packages, else if the entry has its reason or adds packages to it.
    // Sharing a package is not enough: that would release the other packages of somebody else's hold.
    public override async Task Identify(IReadOnlyList<Entry> entries)
    {
        var byMachine = Holds.ToLookup(hold => hold.Target);
        var ofUnnamed = Holds.ToLookup(hold => hold.AgentId);
        var open = new List<(Entry Entry, HoldEntry Wanted, ExceptionRecord[] Holds)>();
        foreach (var entry in entries)
        {
            FileEnds.SpellOut(entry, "expires_at", Draft.Version);

            // The hold of a machine that is gone is exported with the id that it was made with.
            var wanted = entry.As<HoldEntry>();
            ExceptionRecord[] byId = [.. ofUnnamed[entry.Text("machine") ?? string.Empty].Where(wanted.HasPackagesOf)];
            if (byId.Length > 0)
            {
                open.Add((entry, wanted, byId));
            }
            else if (Draft.Names.Find(entry) is { } machine)
            {
                machines[entry] = await Draft.Grains.Inside(machine);
                open.Add((entry, wanted, [.. byMachine[HoldReading.KeyOf(machines[entry])]]));
            }
        }

        var taken = new HashSet<ExceptionId>();
        Func<HoldEntry, ExceptionRecord, bool>[] likenesses =
        [
            (wanted, hold) => wanted.HasPackagesOf(hold) && wanted.Why() == hold.Reason && wanted.End() == hold.ExpiresAt,
            (wanted, hold) => wanted.HasPackagesOf(hold),
            (wanted, hold) => hold.Reason is not null && wanted.Why() == hold.Reason,
            (wanted, hold) => hold.Reason is null && hold.ExpiresAt == wanted.End() && wanted.HasAllOf(hold),
        ];
        foreach (var isLike in likenesses)
        {
            foreach (var (entry, wanted, holds) in open.Where(each => each.Entry.Key is null))
            {
                entry.Key = holds.FirstOrDefault(hold => isLike(wanted, hold) && taken.Add(hold.Id))?.Id.Value;
            }
        }

        foreach (var entry in open.Select(each => each.Entry).Where(entry => entry.Key is null))
        {
            if (!machines.ContainsKey(entry) && Draft.Names.Find(entry) is { } machine)
            {
                machines[entry] = await Draft.Grains.Inside(machine);
            }

            entry.Key = entry.IsWrong ? null : Ulid.NewUlid(Now).ToString();
        }
    }

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var wanted = entry.As<HoldEntry>();

        // A length such as 7d would move the end each time that the file is applied.
        if (wanted.ExpiresAt is not null && Moments.ReadDate(wanted.ExpiresAt, TimeZoneInfo.Utc).Problem is { } problem)
        {
            entry.Errors["expires_at"] = [problem];
            return null;
        }

        var (_, asked, errors) = wanted.Request(entry.Text("machine")).ReadNew(Now);
        if (before is null && errors.Keys.SequenceEqual(["expires_at"]) && wanted.End() <= Now)
        {
            entry.Warnings.Add("Its end is past, so it is passed over. You can remove it from the file.");
            return null;
        }

        foreach (var (field, messages) in errors)
        {
            entry.Errors[field.Replace("package_names", "packages", StringComparison.Ordinal)] = messages;
        }

        if (asked is null)
        {
            return null;
        }

        return before is null ? await Add(entry, asked) : await Edit(entry, before, asked);
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        var hold = HoldOf(thing);
        if (errors.IsRefused(Who.Refused(hold.Target.Cluster)))
        {
            return null;
        }

        var step = Removal(thing, "delete-package-exception", async () =>
        {
            await Draft.Grains.Holds().Remove(hold.Id);
            Draft.Grains.CheckSourcesSoon(hold, hold.PackageNames);
            return null;
        });
        return step with { AuditTarget = hold.AgentId };
    }

    private async Task<Step?> Add(Entry entry, PackageExceptionChange asked)
    {
        var machine = machines[entry];
        var hold = asked.HoldOn(machine, entry.Key!, Who, Now);
        var planned = Draft.Planned;
        var judged = await hold.JudgeNew(machine, planned.Holds, planned.Groups.Rules, Who, Draft.Grains, warns: doubted++ < MostDoubted);
        if (!entry.Passes(judged, out var next))
        {
            return null;
        }

        Draft.Planned = planned with { Holds = next };
        var step = Change(null, ThingOf(hold), "add-package-exception", () => Write(hold, Draft.Grains.Holds().Add(hold)));
        return step! with { AuditTarget = hold.AgentId };
    }

    private async Task<Step?> Edit(Entry entry, Thing before, PackageExceptionChange asked)
    {
        var hold = HoldOf(before);
        var after = hold with { PackageNames = asked.PackageNames!, Reason = asked.Reason?.To, ExpiresAt = asked.ExpiresAt?.To };
        var change = new PackageExceptionChange(after.PackageNames, new(after.Reason), new(after.ExpiresAt));
        var grains = Draft.Grains;
        var step = Change(before, ThingOf(after), "change-package-exception", () => Write(hold, grains.Holds().Change(hold.Id, change)));
        var planned = Draft.Planned;
        if (step is null
            || !entry.Passes(await hold.JudgeChange(change, planned.Holds, planned.Groups.Rules, Who, grains, Now), out var next))
        {
            return null;
        }

        Draft.Planned = planned with { Holds = next };
        return step with { AuditTarget = hold.AgentId };
    }

    private async Task<Refusal?> Write(ExceptionRecord before, Task<Outcome<ExceptionRecord>> writing)
    {
        var written = await writing;
        if (!written.IsRefused)
        {
            Draft.Grains.CheckSourcesSoon(written.Value, [.. before.PackageNames, .. written.Value.PackageNames]);
        }

        return written.Refusal;
    }

    private ExceptionRecord HoldOf(Thing thing) => Holds.First(hold => hold.Id.Value == thing.Key);

    private Thing ThingOf(ExceptionRecord hold)
    {
        // The name of a VM means the agent inside it, which a hold from before that agent is not for.
        var target = Draft.Names.WithKey(hold.Target);
        var machine = Draft.Names.Machine(target is { Guest.Agent: not null } ? null : target, hold.AgentId);
        var name = Thing.MachineOf(machine);
        var end = hold.ExpiresAt is { } time ? FileEnds.Write(time, Draft.Version) : null;
        var first = hold.PackageNames.Min(StringComparer.Ordinal);
        var more = hold.PackageNames.Count > 1 ? $" and {hold.PackageNames.Count - 1} more" : string.Empty;
        return new(hold.Id.Value, $"{name} ({first}{more})", Fields.Of(machine, new HoldEntry(hold.PackageNames, hold.Reason, end)));
    }

    /// <summary>A hold's fields beside its machine.</summary>
    private sealed record HoldEntry(IReadOnlyList<string>? Packages = null, string? Reason = null, string? ExpiresAt = null)
    {
        public bool HasPackagesOf(ExceptionRecord hold) => hold.PackageNames.ToHashSet().SetEquals(Names());

        public bool HasAllOf(ExceptionRecord hold) => hold.PackageNames.ToHashSet().IsSubsetOf(Names());

        public string? Why() => string.IsNullOrWhiteSpace(Reason) ? null : Reason.Trim();

        public DateTimeOffset? End() => Moments.ReadDate(ExpiresAt, TimeZoneInfo.Utc) is { Problem: null } end ? end.Value : null;

        public HoldRequest Request(string? machine)
        {
            var fields = new JsonObject { ["agent_id"] = machine, ["reason"] = Reason, ["expires_at"] = ExpiresAt };
            if (Packages is not null)
            {
                fields["package_names"] = JsonSerializer.SerializeToNode(Packages);
            }

            return fields.Deserialize<HoldRequest>(Fields.Json)!;
        }

        private IEnumerable<string> Names() => (Packages ?? []).Select(name => SourcePatterns.Read(name ?? string.Empty));
    }
}
