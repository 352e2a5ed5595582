using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Health.Tests.Facts;

namespace NannyOrleans.Health.Tests;

public sealed class CheckTextTests
{
    [Theory]
    [InlineData("guest", "it is stopped", CheckType.Machine, FailureType.Stopped)]
    [InlineData("unit nginx.service", "failed: exit-code", CheckType.Unit, FailureType.Failed)]
    [InlineData("unit tls.service", "it waits for a password or passphrase", CheckType.Unit, FailureType.NeedsPassword)]
    [InlineData("start of nginx", "nginx did not start again.", CheckType.ServiceStart, FailureType.Other)]
    [InlineData("container shop-web-1", "gone", CheckType.Container, FailureType.Gone)]
    [InlineData("udp port 53", "gone", CheckType.UdpPort, FailureType.Gone)]
    [InlineData("site on port 80", "status 502", CheckType.Site, FailureType.HttpStatus)]
    [InlineData("name server", "status SERVFAIL", CheckType.DnsServer, FailureType.DnsStatus)]
    [InlineData("name server", "status 9", CheckType.DnsServer, FailureType.DnsStatus)]
    [InlineData("IPv6 forwarding", "it is off", CheckType.Forwarding, FailureType.Off)]
    [InlineData("DNS", "mirror.example is not resolved", CheckType.NameResolution, FailureType.Other)]
    [InlineData("http://localhost/ with 'ok'", "status 503", CheckType.Other, FailureType.HttpStatus)]
    [InlineData("command grep 'tcp port 80' /x", "exit code 1", CheckType.Other, FailureType.Other)]
    public void A_released_result_is_read_with_its_types_and_printed_as_it_was(
        string name, string problem, CheckType type, FailureType failure)
    {
        var released = new ProbeResult(name, problem) { Kind = ProbeKind.Picked, Owner = "process node", Run = "1/2" };
        var typed = released.ToCheck();

        Assert.Equal((type, failure), (typed.Id.Type, typed.Failure!.Type));
        Assert.Equal(released, typed.ToProbe());
    }

    [Fact]
    public void Any_text_survives_reading_and_printing()
    {
        string[] words =
            ["site", "server", "on", "port", "tcp", "unit", "status", "failed:", "80", "080", "-1", "99999999999", "", "gone", "of", "start"];
        var random = new Random(1);
        for (var round = 0; round < 20_000; round++)
        {
            var text = string.Join(' ', random.GetItems(words, random.Next(1, 6)));
            Assert.Equal(text, CheckText.ReadId(text).ToString());
            Assert.Equal(text, CheckText.ReadFailure(text).ToString());
        }
    }

    [Fact]
    public void Every_type_is_read_back_from_its_text()
    {
        foreach (var type in Enum.GetValues<CheckType>().Except([CheckType.Other]))
        {
            CheckId[] forms = [new(type), new(type, "IPv4"), new(type, Port: 80), new(type, "SMTP", 25)];
            Assert.Contains(forms, id => CheckText.ReadId($"{id}") == id);
        }

        foreach (var type in Enum.GetValues<FailureType>())
        {
            CheckFailure[] forms = [new(type), new(type, Code: 502), new(type, Code: 2)];
            Assert.Contains(forms, failure => CheckText.ReadFailure($"{failure}") == failure);
        }
    }

    [Fact]
    public void An_older_agent_gets_only_the_results_that_it_can_repeat()
    {
        var before = Look(
            "@boot\t1\nsite on port 80\nsite wiki.lan on port 80\n@static-route\t10.8.0.0/24\n" + Unit() + Unit(id: "ann/sync.service"));

        var order = OlderAgents.RemoveUnknownChecks(new(new(), "admin") { Before = before.Results.ToProbes() }, _ => false);

        Assert.Equal(["guest", "site on port 80", "unit shop.service"], order.Before!.Select(result => result.Name));
    }

    [Theory]
    [InlineData("@site-name\ts#.lan", 300, "Sites beyond the limit of 128: s228.lan, s229.lan, s230.lan and 169 more")]
    [InlineData("@site-name\ts#.lan", 128, null)]
    [InlineData("@address\t192.0.2.#\tstatic", 101, "Static addresses beyond the limit of 100: 192.0.2.200")]
    [InlineData("@static-route\t10.#.0.0/16", 101, "Static routes beyond the limit of 100: 10.200.0.0/16")]
    [InlineData("@firewall\tchain#\t1", 101, "Firewall chains beyond the limit of 100: chain200")]
    [InlineData("unit u#.service", 1500, "Checks beyond the limit of 1,500: unit u1599.service")]
    public void The_coverage_names_what_a_limit_leaves_out(string row, int count, string? expected)
    {
        var rows = Enumerable.Range(100, count).Select(number => $"{row}\n".Replace("#", $"{number}", StringComparison.Ordinal));

        var coverage = HealthCoverage.Describe(Look(string.Concat(rows)).Results.ToProbes());

        Assert.Equal(expected, coverage.NotChecked.SingleOrDefault(line => line.Contains("limit", StringComparison.Ordinal)));
    }

    [Fact]
    public void The_coverage_says_what_a_pass_does_not_show()
    {
        var before = Look("site on port 80\n" + Unit() + Port(80) + Port(5432) + Unit("failed", id: "old.service")).Results.ToProbes();

        var coverage = HealthCoverage.Describe(before);

        Assert.Equal(
            ["Services: shop", "Open ports: 80, 5432", "Sites: the default site on port 80"], coverage.Checked);
        Assert.Contains("Whether these ports answer correctly, because they get no requests: 5432", coverage.NotChecked);
        Assert.Contains("Named sites, because only the default site was found: port 80", coverage.NotChecked);
        Assert.Contains("Checks that were already failing: unit old.service", coverage.NotChecked);
        Assert.Empty(HealthCoverage.Describe([new("guest", "it is stopped")]).Checked);
    }
}
