using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Dependencies;

/// <summary>The order in which guests that depend on each other are changed.</summary>
public sealed class DependencyOrderTests
{
    [Theory]
    [InlineData("proxy>app app>db wiki", "db wiki | app | proxy")]
    [InlineData("a>db b>db", "db | a b")]
    [InlineData("a>b b>c c>a d>a", "a | b | c | d")] // a cycle goes one at a time, and its most used member first
    [InlineData("a b dns=1 db=2 nas=2", "dns | db nas | a b")] // Proxmox starts guests without an order last
    [InlineData("app=1 db=2 other=2 app>db", "db | app | other")] // real use wins over the startup order
    public void Providers_go_first_and_unrelated_guests_go_together(string guests, string expected)
    {
        var graph = Estate.Parse(guests).Discover();

        var waves = RunToEnd(graph).Select(wave => string.Join(' ', wave.Select(vmid => graph.Guests[vmid].Name).Order()));

        Assert.Equal(expected, string.Join(" | ", waves));
    }

    [Theory]
    [InlineData(GuestProgress.Waiting, GuestProgress.Waiting, "db, which it depends on", null)]
    [InlineData(GuestProgress.Waiting, GuestProgress.Running, "db, which it depends on", null)]
    [InlineData(GuestProgress.Waiting, GuestProgress.Deferred, null, null)]
    [InlineData(GuestProgress.Running, GuestProgress.Waiting, null, "proxy, which depends on it")]
    public void The_order_holds_through_a_guest_without_work(GuestProgress proxy, GuestProgress db, string? ofProxy, string? ofDb)
    {
        var estate = Estate.Parse("proxy>app app>db");
        var progress = new Dictionary<Vmid, GuestProgress> { [estate["proxy"].Vmid] = proxy, [estate["db"].Vmid] = db };

        var waits = new DependencyOrder(estate.Discover()).FindWaits(progress, followsStartupOrder: true);

        Assert.Equal((ofProxy, ofDb), (waits.GetValueOrDefault(estate["proxy"].Vmid), waits.GetValueOrDefault(estate["db"].Vmid)));
    }

    [Fact]
    public void Any_graph_is_finished_and_no_guest_runs_beside_one_of_its_providers()
    {
        var random = new Random(1);
        for (var world = 0; world < 300; world++)
        {
            var edges = Enumerable.Range(0, random.Next(1, 12)).Select(_ => $"g{random.Next(7)}>g{random.Next(7)}");
            var graph = Estate.Parse(string.Join(' ', edges.Append($"g{random.Next(7)}=1 g{random.Next(7)}=2"))).Discover();

            foreach (var wave in RunToEnd(graph))
            {
                Assert.DoesNotContain(wave.SelectMany(graph.WalkProviders), provider => wave.Contains(provider.Vmid));
            }
        }
    }

    [Fact]
    public void A_chain_of_twenty_thousand_guests_needs_neither_recursion_nor_quadratic_time()
    {
        var estate = Estate.Parse(string.Join(' ', Enumerable.Range(1, 20_000).Select(number => $"g{number}>g{number - 1}")));
        for (var number = 1; number <= 20_000; number++)
        {
            estate.AddPeer($"g{number}", GuestPeer.Resolver, "g0");
        }

        var graph = estate.Discover();
        var waits = new DependencyOrder(graph).FindWaits(graph.Guests.ToDictionary(guest => guest.Key, _ => GuestProgress.Waiting), true);

        Assert.Equal([estate["g0"].Vmid], graph.Guests.Keys.Except(waits.Keys));
    }

    private static IEnumerable<Vmid[]> RunToEnd(DependencyGraph graph)
    {
        var order = new DependencyOrder(graph);
        var progress = graph.Guests.ToDictionary(guest => guest.Key, _ => GuestProgress.Waiting);
        while (progress.Count > 0)
        {
            var wave = progress.Keys.Except(order.FindWaits(progress, followsStartupOrder: true).Keys).ToArray();
            Assert.NotEmpty(wave);
            Array.ForEach(wave, guest => progress.Remove(guest));
            yield return wave;
        }
    }
}
