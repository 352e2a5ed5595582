using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>An update without a protection is probed for the services that it restarts, and for nothing else.</summary>
public sealed class UnprotectedUpdateTests
{
    [Fact]
    [Long]
    public async Task Only_a_restarted_service_that_is_down_makes_its_machine_worse()
    {
        const string Restarted = """ "services_restarted":["web"] """;
        const string Failed = """ "services_restarted":[],"services_failed":["web"],"services_broken_by_update":["web"] """;
        const string Marks = "start of web, unit web.service";
        await using var server = await ControlPlane.Start();
        using var machine = LabHost.Machine();
        machine.Command("sh", """
            [ "$3" = probes ] || exec /bin/sh "$@"
            echo >>$root/looks; read -r down <$root/down; [ "$down" != guest ] || exit 1
            echo guest
            for unit in web other; do
                state=active; [ $unit != "$down" ] || state=failed
                printf '@unit\t%s.service\tsimple\t%s\t\texit-code\tenabled\t\t0\t0\ta\t1\t60\tno\n' $unit $state
            done
            echo end
            """);
        RunningAgent.Register(machine, server);
        await using var agent = RunningAgent.On(machine);
        await server.NextInventory();
        var number = 0;

        Assert.Equal((null, "", 1), await Update(""" "services_restarted":[] """, downAfter: "other"));
        Assert.Equal((null, "", 2), await Update(Restarted, downAfter: "other"));
        Assert.Equal((null, "", 1), await Update(Restarted, downAfter: "guest", downBefore: "guest"));
        Assert.Equal((null, "", 2), await Update(Failed, downAfter: "none")); // it has failed its check, and still runs
        Assert.Equal((JobCode.ServiceFailed, Marks, 2), await Update(Restarted, downAfter: "web"));
        Assert.Equal((JobCode.ServiceFailed, Marks, 2), await Update(Failed, downAfter: "web"));

        async Task<(string? Code, string Marks, int Looks)> Update(string members, string downAfter, string downBefore = "none")
        {
            machine.Write("looks", "");
            machine.Write("down", $"{downBefore}\n");
            var script = server.Script($"update-{++number}.sh", $$"""
                echo 'nanny-patch: started' >&2; echo {{downAfter}} >{{machine.Directory}}/down
                echo '{"packages":[{"name":"libtls"}],"removed":[],"failed":[],{{members}}}'
                """);
            await server.Send(new PatchHost(JobId.Parse($"01JDMT2Q4N{number:D16}"), 600, PatchMode.Apply, [], script)
            {
                RestartServices = new([]),
                Protection = new(new() { SettleSeconds = 0, Tries = 1, LookAgainSeconds = 0 }, "admin") { OnlyRestartedServices = true },
            });
            var end = await server.NextEnd("the update");
            Assert.Equal(0, end.ExitCode);
            Assert.False(end.Evidence?.BlamesUpdate() is true);
            return (end.Code, string.Join(", ", (end.Evidence?.Failed ?? []).Select(probe => probe.Name)), machine.Read("looks").Length);
        }
    }
}
