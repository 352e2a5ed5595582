using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

public sealed class AcceptedRiskTests
{
    private static readonly ClusterId Other = ClusterId.Parse("cfedcba9876543210");
    private static readonly MachineRef Old = new($"{Cluster}-lxc-100", new(Cluster, new Vmid(100), null));
    private static readonly MachineRef New = new($"{Other}-lxc-100", new(Other, new Vmid(100), null));

    [Fact]
    public void The_same_again_changes_nothing_and_another_end_replaces_it()
    {
        IReadOnlyList<AcceptedRisk> known = [Risk(1), Risk(1, Old) with { Id = Id(2).Value }];

        Assert.Same(known, AcceptedRisks.Put(known, Risk(1) with { Id = Id(3).Value, AcceptedBy = "other" }, Noon).Value);
        var longer = AcceptedRisks.Put(known, Risk(1) with { Id = Id(3).Value, Until = Noon.AddDays(9) }, Noon).Value!;
        Assert.Equal([known[1], known[0] with { Until = Noon.AddDays(9) }], longer);
    }

    [Fact]
    public void An_ended_one_is_shown_for_thirty_days_and_gives_way_at_the_limit()
    {
        AcceptedRisk[] full = [.. Enumerable.Range(1, AcceptedRisks.MaxCount).Select(number => Risk(number))];
        var another = Risk(5000) with { Until = Noon.AddDays(90) };

        Assert.Equal("too-many-accepted-risks", AcceptedRisks.Put(full, another, Noon).Refusal?.Code);
        Assert.False(AcceptedRisks.Put(full, Risk(1) with { Reason = "Changed" }, Noon).IsRefused);
        Assert.Equal(full.Length, AcceptedRisks.Put(full, another, Noon.AddDays(31)).Value!.Count);
        Assert.Equal([another], AcceptedRisks.Put(full, another, Noon.AddDays(32)).Value);
    }

    [Fact]
    public void Those_of_other_clusters_are_not_shown() => Assert.Equal(
        [Risk(1), Risk(2, Old)],
        AcceptedRisks.Shown([Risk(1), Risk(2, Old), Risk(3, New)], new ClusterScope(new HashSet<ClusterId> { Cluster }), Noon));

    [Fact]
    public void They_move_and_go_with_their_machine()
    {
        IReadOnlyList<AcceptedRisk> known =
            [Risk(1), Risk(2, Old), Risk(3, Old), Risk(3, New) with { Reason = "Its own" }, Risk(4, Old) with { Until = Noon }];
        var move = new SettingsMove([new(Old, New)], ClusterEnds: true);

        var moved = MachineSettings.Move(known, move, Noon);

        Assert.Equal(Risk(2, New) with { Id = moved[^1].Id }, Assert.Single(moved.Except(known)));
        Assert.NotEqual(known[1].Id, moved[^1].Id);
        Assert.Same(moved, MachineSettings.Move(moved, move, Noon));
        Assert.Equal([known[0], known[3], moved[^1]], MachineSettings.Drop(moved, new([Old])));
        Assert.Equal([known[0], known[1], known[2], known[4]], MachineSettings.Drop(moved, new([], Other)));
    }

    private static AcceptedRisk Risk(int number, MachineRef? machine = null) =>
        new(Id(number).Value, $"CVE-2026-{number:D4}", machine?.Id, "Not reachable", Noon.AddDays(1), "boss", Noon)
        {
            Cluster = machine?.Place.Cluster,
        };
}
