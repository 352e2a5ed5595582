using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Vulnerabilities;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary>What <c>nannyctl cve</c> reads and says.</summary>
public sealed class CtlCveTests
{
    [Theory]
    [InlineData("CVE-2024-3094|cve-2024-6387|2024-3094")]
    [InlineData("CVE-2024-3094,|CVE-2024-6387")]
    [InlineData("CVE-2024-3094,CVE-2024-6387")]
    [InlineData("CVE-2024-3094\nCVE-2024-6387\n")]
    [InlineData("cve|2024|3094|CVE|2024-6387")]
    public void Several_numbers_are_read_however_a_shell_has_split_them(string typed) =>
        Assert.Equal(["CVE-2024-3094", "CVE-2024-6387"], CveCommand.Read(typed.Split('|')));

    [Theory]
    [InlineData("")]
    [InlineData("web|CVE-2024-3094")]
    [InlineData("CVE-2024-309|CVE-2024-6387")]
    [InlineData("CVE-2024-3094|6387")]
    public void A_word_that_is_no_number_is_not_passed_over(string typed) =>
        Assert.Equal(ExitCodes.Usage, Assert.Throws<CtlFailure>(() => CveCommand.Read(typed.Split('|'))).ExitCode);

    [Theory]
    [InlineData(0, "not-affected", "not-affected")]
    [InlineData(3, "unknown", "affected")]
    [InlineData(4, "not-affected", "unknown")]
    [InlineData(4, "not-affected", "of-a-later-release")]
    public void The_worst_verdict_is_the_exit_code(int code, string one, string other) =>
        Assert.Equal(code, CveCommand.ExitCode([one, other]));

    [Fact]
    public void No_installation_is_offered_for_a_leftover_or_without_Ubuntu_Pro_and_a_missing_list_of_CISA_is_named()
    {
        MachineName[] web = [new("a-lxc-1", "web", Cluster: default, IsHost: false)];
        var leftover = new Finding("CVE-2099-1000", "php8.2", ["php8.2-fpm"], "1", "2", FindingState.LeftOver) { Note = "Remove it." };
        var paid = leftover with { Fixed = null, PaidFix = "2~esm1", State = FindingState.NoFix };
        CveAnswer[] answers = [new(leftover.State, [leftover], null, web), new(paid.State, [paid], null, web)];
        var report = new CveReport(leftover.Cve, CveVerdict.Affected, null, answers, NotAffected: 0) { IsExploitedUnknown = true };

        string[] lines = [.. Ctl.Vulnerabilities.CveText.Lines(report, new([]))];

        Assert.Contains("Left over from an earlier release: web", lines);
        Assert.Contains("A fix needs Ubuntu Pro: web", lines);
        Assert.Contains("It is not known whether it is exploited. CISA's list is missing or too old.", lines);
        Assert.DoesNotContain(lines, line => line.Contains("nannyctl install", StringComparison.Ordinal));
    }

    [Fact]
    public void A_command_names_a_machine_by_its_id_unless_its_name_is_plain_and_its_alone()
    {
        MachineName[] machines =
            [Of("a-lxc-1", "web"), Of("a-lxc-2", "db"), Of("a-lxc-3", "x; reboot"), Of("a-lxc-4", "101"), Of("B", "app")];
        var rows = machines.Append(Of("b-lxc-2", "db"))
            .Select(machine => new Answer<GuestRow>(new() { ["id"] = machine.AgentId, ["name"] = machine.Name }));
        var commands = new FixCommands([.. rows, new(new() { ["id"] = "a-qemu-5", ["name"] = "app", ["vm_agent"] = "B" })]);

        Assert.Equal(
            @"nannyctl install web a-lxc-2 a-lxc-3 a-lxc-4 app --only libstdc++6 --only 'it'\''s' --restart-services",
            commands.Install(machines, ["libstdc++6", "it's"]));
        Assert.EndsWith("--only libc6", commands.Install([Of("A", "pve1") with { IsHost = true }], ["libc6"]), StringComparison.Ordinal);

        static MachineName Of(string id, string name) => new(id, name, Cluster: default, IsHost: false);
    }
}
