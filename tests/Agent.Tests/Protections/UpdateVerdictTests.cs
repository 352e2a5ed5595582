using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>Walks the decisions of a protected update through every small world, in the order of its steps.</summary>
public sealed class UpdateVerdictTests
{
    private static readonly RestorePoint Snapshot = new("nanny_01", DateTimeOffset.UnixEpoch);
    private static readonly ProbeResult Runs = new("guest");
    private static readonly ProbeResult PortClosed = new("tcp port 80", "refused");
    private static readonly ProbeResult NoNames = new("DNS", "no answer");

    private static readonly ProbeResult[][] Befores =
    [
        [Runs, new("packages")], [Runs, new("packages", "half installed")], [Runs, new("NannyOrleans server")],
        [new("guest", "it is stopped")], [new("guest", "its host cannot tell whether it runs")],
    ];

    private static readonly Evidence[] Saves =
    [
        new(), new() { Snapshot = Snapshot }, new() { Snapshot = Snapshot, NoRollback = "it has data volumes" }, new() { Backup = Snapshot },
        new() { Unprotected = "the storage is full" },
    ];

    private static readonly ProbeResult[][] Afters =
    [
        [], [PortClosed], [NoNames], [NoNames, PortClosed],
        [new("guest", "it is stopped")], [new("guest", "its host cannot tell whether it runs")],
    ];

    private static readonly (PatchEffect Effect, JobOutcome Outcome)[] Ends =
    [
        (PatchEffect.Nothing, JobOutcome.Succeeded), (PatchEffect.Nothing, JobOutcome.Failed), (PatchEffect.Tried, JobOutcome.Failed),
        (PatchEffect.Changed, JobOutcome.Succeeded), (PatchEffect.Changed, JobOutcome.Failed), (PatchEffect.Changed, JobOutcome.Cancelled),
        (PatchEffect.Broken, JobOutcome.Failed), (PatchEffect.Broken, JobOutcome.Interrupted),
    ];

    private static readonly World[] Worlds =
    [
        .. from before in Befores
           from made in Saves
           from isStale in made.Snapshot is null ? [false] : new[] { false, true }
           from need in Enum.GetValues<ProtectionNeed>()
           from end in Ends
           from worse in Afters
           from stoppedBy in new[] { null, "root@pam" }
           from doubt in worse is [] ? [null] : new[] { null, "it may still be starting" }
           from hasRestarted in new[] { false, true }
           from keepsEarlier in new[] { false, true }
           select new World(before, made, isStale, need, end.Effect, end.Outcome, worse, stoppedBy)
           {
               Doubt = doubt,
               HasRestarted = hasRestarted,
               KeepsEarlier = keepsEarlier,
           },
    ];

    [Theory]
    [InlineData("Podman", "it does not answer", "Podman")]
    [InlineData("Docker engine", "it does not answer", "Docker")]
    [InlineData("Podman", null, null)]
    public void Containers_that_were_not_seen_before_the_update_get_a_warning(string check, string? problem, string? engine) =>
        Assert.Equal(engine, UpdateVerdict.UnprobedContainers([new(check, problem)])?.Split(' ')[0]);

    [Fact]
    public void A_guest_is_never_updated_unprobed_or_without_the_snapshot_that_is_required()
    {
        Law(world => world.Before.Length is 1, walk => walk is null);
        Law(world => world.Need is ProtectionNeed.Required && (world.IsStale || world.Made.Unprotected is not null), walk => walk is null);
    }

    [Fact]
    public void A_guest_goes_back_only_to_a_fresh_snapshot_and_never_where_that_is_forbidden()
    {
        Law(world => world.Made.Snapshot is null || world.IsStale || world.Made.NoRollback is not null, IsNotRolledBack);
        Law(world => world.Before.Any(probe => probe.Name is "NannyOrleans server"), IsNotRolledBack);
    }

    [Fact]
    public void What_was_not_the_updates_doing_is_not_undone()
    {
        Law(world => world.Effect is PatchEffect.Nothing, IsNotRolledBack);
        Law(world => world.Unhealthy is [] && world.Effect is not PatchEffect.Broken, IsNotRolledBack);
        Law(world => world.Effect is PatchEffect.Tried && world.Unhealthy.SequenceEqual([NoNames]), IsNotRolledBack);
        Law(world => world.Unhealthy is [{ Name: "guest" }] && world.StoppedBy is not null, IsNotRolledBack);
        Law(world => world.Unhealthy is [{ Problem: "its host cannot tell whether it runs" }], IsNotRolledBack);
    }

    [Fact]
    public void A_guest_that_is_worse_is_never_a_success_and_keeps_its_snapshot()
    {
        Law(
            IsUnhealthy,
            walk => walk is null || (walk.Evidence.DescribeFailure() is not null && walk.Sequel is not PostUpdateAction.Prune));
        Law(world => world.Effect is not PatchEffect.Nothing && world.Outcome is not JobOutcome.Succeeded,
            walk => walk?.Sequel is not PostUpdateAction.Prune);
    }

    [Fact]
    public void A_guest_that_is_worse_goes_back_where_nothing_speaks_against_it_and_a_good_update_prunes()
    {
        Law(world => IsPlain(world) && IsUnhealthy(world) && world.Doubt is null, walk => walk?.Sequel is PostUpdateAction.RollBack);
        Law(world => IsPlain(world) && world is { Unhealthy: [], Outcome: JobOutcome.Succeeded, HasRestarted: false, KeepsEarlier: false },
            walk => walk?.Sequel is PostUpdateAction.Prune);

        static bool IsPlain(World world) => world.Before == Befores[0] && world.Made == Saves[1] && !world.IsStale;
    }

    [Fact]
    public void In_doubt_nothing_is_undone_or_held_and_a_person_is_told()
    {
        Law(world => world.Doubt is not null && world.Effect is PatchEffect.Changed,
            walk => walk is null
                || (IsNotRolledBack(walk) && !walk.Evidence.BlamesUpdate() && walk.Evidence.DescribeFailure() is not null));
    }

    [Fact]
    public void A_guest_that_stays_worse_has_its_snapshot_kept()
    {
        Law(IsUnhealthy, walk => walk?.Evidence.Snapshot is null || walk.Sequel is PostUpdateAction.RollBack or PostUpdateAction.Keep);
    }

    [Fact]
    public void No_earlier_snapshot_goes_while_this_update_or_an_earlier_one_is_not_known_to_be_good()
    {
        Law(world => world.Effect is not PatchEffect.Nothing && (world.HasRestarted || world.KeepsEarlier),
            walk => walk?.Sequel is not PostUpdateAction.Prune);
    }

    private static bool IsNotRolledBack(Walk? walk) => walk?.Sequel is not PostUpdateAction.RollBack;

    private static bool IsUnhealthy(World world) => (world.Effect is not PatchEffect.Nothing && world.Unhealthy.Contains(PortClosed))
        || (world is { Effect: PatchEffect.Broken, Unhealthy: [] } && world.Before == Befores[0]);

    private static void Law(Func<World, bool> appliesTo, Func<Walk?, bool> holds)
    {
        var worlds = Worlds.Where(appliesTo).ToArray();
        Assert.NotEmpty(worlds);
        Assert.DoesNotContain(worlds, world => !holds(world.Decide()));
    }

    private sealed record Walk(Evidence Evidence, PostUpdateAction Sequel);

    private sealed record World(
        ProbeResult[] Before, Evidence Made, bool IsStale, ProtectionNeed Need, PatchEffect Effect, JobOutcome Outcome,
        ProbeResult[] Unhealthy,
        string? StoppedBy)
    {
        public string? Doubt { get; init; }

        public bool HasRestarted { get; init; }

        public bool KeepsEarlier { get; init; }

        /// <summary>Null when the update is refused.</summary>
        public Walk? Decide()
        {
            var evidence = UpdateVerdict.Saved(Made, Before, IsStale);
            var policy = new Protection { Method = ProtectionMethod.SnapshotOrBackup, Need = Need };
            if ((UpdateVerdict.CannotProbe(Before, isVm: false) ?? UpdateVerdict.NotProtected(evidence, policy)) is not null)
            {
                return null;
            }

            if (Effect is not PatchEffect.Nothing)
            {
                var probed =
                    new HealthOutcome(Unhealthy.ToChecks(), Doubt) { Restarted = HasRestarted ? [CheckId.Unit("shop.service")] : [] };
                evidence = UpdateVerdict.Probed(evidence, Effect, probed, "E: dpkg was interrupted", StoppedBy);
            }

            return new(evidence, UpdateVerdict.Decide(evidence, Effect, Outcome, KeepsEarlier));
        }
    }
}
