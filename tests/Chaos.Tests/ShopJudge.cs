using System.Text.Json.Nodes;

namespace NannyOrleans.Chaos.Tests;

/// <summary>Compares what the server says of the <see cref="Shops"/> with what has happened to them. Each fault is a sentence.</summary>
internal sealed class ShopJudge
{
    private readonly ShopTrace trace;
    private readonly JsonNode[] installations;
    private readonly JsonNode[] rollbacks;
    private readonly ILookup<string, TracedUpdate> updates;

    /// <param name="trace">The world.</param>
    /// <param name="operations">The stored records of these guests' operations.</param>
    public ShopJudge(ShopTrace trace, IReadOnlyList<JsonNode> operations)
    {
        this.trace = trace;
        installations = [.. operations.Where(operation => (string?)operation["mode"] is "apply")];
        rollbacks = [.. operations.Where(operation => (string?)operation["kind"] is "rollback")];
        updates = trace.Updates.ToLookup(update => update.Operation);
        AskedRollbacks = [.. trace.Rollbacks.Where(rollback => rollbacks.Any(operation => IsDuring(rollback, operation)))];
        AutomaticRollbacks = [.. trace.Rollbacks.Except(AskedRollbacks)];
    }

    /// <summary>Those that happened while a person's rollback of their guest ran.</summary>
    public Happening[] AskedRollbacks { get; }

    public Happening[] AutomaticRollbacks { get; }

    /// <summary>Counts what was really installed for operations of a schedule.</summary>
    public int ScheduledInstalls() => installations.Where(IsScheduled).Sum(operation => InstallsOf(operation).Length);

    /// <summary>Counts the installations that the server was asked to cancel before their end.</summary>
    public int Cancels() => installations.Count(operation => (bool?)operation["cancel_requested"] is true);

    /// <summary>Names the installations that were cancelled after they had changed their guest.</summary>
    public HashSet<string> CutOff() =>
    [
        .. installations
            .Where(operation => IsCancelled(operation) && InstallsOf(operation).Length + UndoingsOf(operation) > 0)
            .Select(operation => $"{operation["id"]}"),
    ];

    /// <summary>Names the first snapshot of the run that brought a guest's last good update. It is kept to undo the whole run.</summary>
    public IEnumerable<string> FirstOfLastGoodRun(IEnumerable<ShopGroup> groups)
    {
        var runs = installations.ToDictionary(operation => $"{operation["id"]}", operation => (string?)operation["batch"]);
        var cutOff = CutOff();
        foreach (var vmid in groups.Where(group => group.KeepDays > 0).SelectMany(group => group.Members))
        {
            var changes = trace.Updates.FindAll(update => update.Snapshot.Vmid == vmid && update.Installs.Count > 0);
            var lastGood = changes.FindLast(update => update.IsGood && !cutOff.Contains(update.Operation));
            if (lastGood is not null && runs.GetValueOrDefault(lastGood.Operation) is { } run)
            {
                yield return changes.First(update => runs.GetValueOrDefault(update.Operation) == run).Snapshot.Name;
            }
        }
    }

    public IEnumerable<string> Doubled()
    {
        foreach (var operation in installations.Where(operation => InstallsOf(operation).Length > 1 || UndoingsOf(operation) > 1))
        {
            yield return $"{operation["id"]} installed {InstallsOf(operation).Length} times, and rolled back {UndoingsOf(operation)} times";
        }

        foreach (var operation in rollbacks.Where(operation => AskedRollbacks.Count(rollback => IsDuring(rollback, operation)) > 1))
        {
            yield return $"{operation["id"]} rolled back more than once";
        }

        var scheduled = installations.Where(IsScheduled).Where(operation => InstallsOf(operation).Length > 0)
            .CountBy(operation => $"{operation["source"]} of {operation["vmid"]} in batch {operation["batch"]}");
        foreach (var (task, times) in scheduled.Where(counted => counted.Value > 1))
        {
            yield return $"a schedule installed {task} {times} times";
        }
    }

    public IEnumerable<string> Untrue()
    {
        foreach (var operation in installations.Where(operation => !IsTrueInstallation(operation)))
        {
            var installs = string.Join(", ", InstallsOf(operation).AsEnumerable());
            yield return $"installed [{installs}], rolled back {UndoingsOf(operation)} times, but: {operation.ToJsonString()}";
        }

        foreach (var operation in rollbacks)
        {
            var status = (string?)operation["status"];
            var hasHappened = AskedRollbacks.Any(rollback => IsDuring(rollback, operation));
            if (status is not "interrupted" && hasHappened != (status is "succeeded"))
            {
                yield return $"rolled back: {hasHappened}, but: {operation.ToJsonString()}";
            }
        }

        var known = installations.Select(operation => $"nanny-{operation["id"]}").ToHashSet();
        var named = trace.Updates.Select(update => update.Snapshot).Concat(AutomaticRollbacks);
        foreach (var happening in named.Where(happening => !known.Contains(happening.Name)).Concat(trace.Unprotected))
        {
            yield return $"no operation stands for {happening}";
        }
    }

    /// <summary>
    /// Counts, at the start of each update in a group, the members that were between their snapshot and the end of their installation or
    /// automatic rollback. A person's rollback does not wait for groups.
    /// </summary>
    public int[] Unavailable(ShopGroup group)
    {
        var spans = trace.Updates.Where(update => group.Members.Contains(update.Snapshot.Vmid))
            .Select(update => (update.Snapshot.Vmid, update.Snapshot.From, Until: EndOf(update))).ToArray();
        return [.. spans.Select(span => CountAt(span.From))];

        int CountAt(DateTimeOffset time) =>
            spans.Where(span => span.From <= time && time <= span.Until).DistinctBy(span => span.Vmid).Count();
    }

    private DateTimeOffset EndOf(TracedUpdate update)
    {
        var undoings = AutomaticRollbacks.Where(rollback => rollback.Name == update.Snapshot.Name);
        return update.Installs.Concat(undoings).Append(update.Snapshot).Max(happening => happening.Until);
    }

    // No host loses power here, so no end is unknown, and each bad version must be rolled back.
    private bool IsTrueInstallation(JsonNode operation)
    {
        var installs = InstallsOf(operation);
        var isBad = installs.Any(install => install.IsBad);
        var isUndone = UndoingsOf(operation) > 0;
        if ((string?)operation["status"] is "succeeded" or "cancelled")
        {
            var said = (operation["findings"]?["packages"]?.AsArray() ?? []).Select(package => $"{package!["name"]} {package["to"]}");
            return !isBad && !isUndone && said.SequenceEqual(installs.Select(install => $"{install.Name} {install.Version}"));
        }

        if ((string?)operation["failure"]?["code"] is "rolled-back")
        {
            return (isBad || IsCancelled(operation)) && isUndone;
        }

        return installs.Length is 0 && !isUndone;
    }

    private Happening[] InstallsOf(JsonNode operation) => [.. updates[$"{operation["id"]}"].SelectMany(update => update.Installs)];

    private int UndoingsOf(JsonNode operation) => AutomaticRollbacks.Count(rollback => rollback.Name == $"nanny-{operation["id"]}");

    private static bool IsCancelled(JsonNode operation) =>
        (bool?)operation["cancel_requested"] is true && (string?)operation["status"] is not "succeeded";

    private static bool IsScheduled(JsonNode operation) => (string?)operation["origin"] is "schedule";

    // An operation's times are its host's, and all hosts have this machine's clock.
    private static bool IsDuring(Happening rollback, JsonNode operation) => $"{operation["vmid"]}" == $"{rollback.Vmid}"
        && (DateTimeOffset?)operation["started_at"] <= rollback.Until
        && rollback.From <= (DateTimeOffset?)operation["completed_at"];
}
