using System.Diagnostics;
using System.Globalization;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>The update of a <see cref="Homelab"/>, which takes down everything that the server needs.</summary>
public sealed class SingleNodeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    [Fact]
    public async Task The_node_is_updated_and_rebooted_and_its_guests_go_down_and_come_back_in_their_order()
    {
        Cluster.NeedContainers();
        await using var home = await Homelab.Up();

        await Update(home, _ => Task.CompletedTask);

        Assert.Equal(CampaignTests.Kernel, await home.Lab.InHost(Homelab.Node, "uname -r"));
        var starts = await Task.WhenAll(Homelab.Guests.Select(home.Lab.Start));
        Assert.Equal(starts.OrderBy(start => long.Parse(start.Split(' ')[1], CultureInfo.InvariantCulture)), starts);
    }

    [Long]
    [Fact]
    public async Task No_guest_stays_off_whenever_the_agent_or_the_server_is_killed()
    {
        Cluster.NeedContainers();
        await using var home = await Homelab.Up();

        Assert.InRange(await Update(home, _ => home.RestartAgent()), 10, 100);
        Assert.InRange(await Update(home, _ => home.Server.SetRunning(false)), 10, 100);

        // Now the server is lost from the first shutdown until the agent has brought everything back by itself.
        var reboots = await home.CountReboots();
        await Update(home, async running =>
        {
            home.IsServerLost = running.Length < Homelab.Guests.Length || (home.IsServerLost && await home.CountReboots() == reboots);
        });
    }

    // Calls the action once in each state: each step of the campaign, with each set of running guests, before and after the reboot.
    private async Task<int> Update(Homelab home, Func<int[], Task> inEachState)
    {
        var (reboots, watch) = (await home.CountReboots(), Stopwatch.StartNew());
        var path = await home.StartUpdate();
        var (status, step) = ("running", string.Empty);
        HashSet<string> states = [];
        while (status is "running" && watch.Elapsed < Limit)
        {
            await home.Follow();
            if (home.Server.IsRunning)
            {
                var campaign = await home.Server.Get(path);
                (status, step) = ($"{campaign["status"]}", $"{campaign["nodes"]![0]!["step"]}");
            }

            var running = home.ListRunning();
            Assert.Equal(Homelab.Guests[..running.Length], running); // none runs without those that it needs
            var state = $"{step} [{string.Join(' ', running)}] {(await home.Lab.BootId(Homelab.Node))[..8]}";
            if (status is "running" && states.Add(state))
            {
                output.WriteLine($"{watch.Elapsed.TotalSeconds:F0} s: {state}");
                await inEachState(running);
            }

            await Task.Delay(100, CancellationToken.None);
        }

        var timeline = home.Server.IsRunning ? await home.Server.Get($"{path}/timeline") : null;
        Assert.True(status is "completed", $"{status}\n{timeline}\n{home.Lab.Said}");
        Assert.Equal(Homelab.Guests, home.ListRunning());
        Assert.Equal(reboots + 1, await home.CountReboots());
        Assert.False(File.Exists($"{home.Lab.RootOf(Homelab.Node)}/var/lib/nannyagent/drain.json"));
        return states.Count;
    }
}
