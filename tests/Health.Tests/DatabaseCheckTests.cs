using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Health.Tests.Facts;
using static NannyOrleans.Health.Tests.Watching;

namespace NannyOrleans.Health.Tests;

/// <summary>SQL databases that hold their port and refuse their clients.</summary>
public sealed class DatabaseCheckTests
{
    private const string Check = "PostgreSQL server on port 5432";

    [Theory]
    [InlineData(30, "it refuses clients with code 53300", "evidence")]
    [InlineData(10, "it refuses clients with code 53300", "doubt")]
    [InlineData(30, "it is still starting", "doubt")]
    public void A_refusal_blames_the_update_if_the_server_was_restarted_and_is_not_recovering(int pid, string failure, string verdict)
    {
        var (_, outcome) = Watch($"{Node(10, 5432)}{Check}\n", now => $"{Node(pid, 5432)}{Load(now, 30)}{Check}\t{failure}\n");
        Assert.Equal(verdict, Verdict(outcome));
    }

    [Theory]
    [InlineData("@socket\ttcp\t00000000\t0CEA\tmariadbd\n", "127.0.0.1")]
    [InlineData("@socket\ttcp\t0100007F\t0CEA\tmariadbd\n", "127.0.0.1")]
    [InlineData("@socket\ttcp\t070200C0\t0CEA\tmariadbd\n", "")]
    [InlineData("@published\tshop-web-1\ttcp\t0.0.0.0\t3306\t3306\tmariadbd\t1\n", "")]
    public void MariaDB_is_only_asked_from_an_address_that_it_never_blocks(string listener, string addresses)
    {
        var plan = new RequestPlan(Look(Container() + Port(3306) + listener), new());
        var request = Assert.Single(plan.ListFirstRequests());
        Assert.Equal(addresses, string.Join(' ', plan.ListAddresses(request.Id, plan.FindListeners(request)).AsEnumerable()));
    }

    [Theory]
    [InlineData(Capability.ClientChecks, false)]
    [InlineData(Capability.ServiceChecks, true)]
    public void Only_an_agent_that_can_repeat_the_check_gets_its_result(string capability, bool isSent)
    {
        var order = OlderAgents.RemoveUnknownChecks(FollowUp($"{Check}\n", [], isUnhealthy: false), name => name == capability);
        Assert.Equal(isSent, order.Before!.Any(result => result.Name is Check));
    }
}
