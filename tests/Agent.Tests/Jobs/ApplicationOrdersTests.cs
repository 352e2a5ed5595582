using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>The agent decides which commands a script gets, whatever the server says.</summary>
public sealed class ApplicationOrdersTests
{
    private static readonly ApplicationOrder Shop = new("shop") { VersionCommand = "ver", UpdateCommand = "$up", Newest = [new("2.0")] };

    private static readonly PatchGuest Good = RunningAgent.Job(new("application-update.sh", new('a', 64))) with
    {
        Mode = PatchMode.Apply,
        AllowsCommands = true,
        Applications = [Shop],
        Protection = new(new() { Method = ProtectionMethod.Snapshot }, "admin"),
    };

    [Fact]
    public void An_update_command_needs_both_permissions_and_a_required_snapshot()
    {
        Assert.Null(PatchChecks.Refusal(Good) ?? PatchChecks.Unsupported(Good, isHost: true, runsUpdateCommands: true));
        Assert.Equal("_COMMANDS=update S=1 _1=shop,,dmVy,JHVw,=2.0,", Told(Good));

        var optional = Good with { Protection = new(new() { Method = ProtectionMethod.Snapshot, Need = ProtectionNeed.IfPossible }, "a") };
        Refused(optional, allows: true, JobCode.NoProtection, "_COMMANDS=version S=1 _1=shop,,dmVy,,=2.0,");
        Refused(Good, allows: false, JobCode.CommandsNotAllowed, "_COMMANDS=refused S=1 _1=shop,,,,=2.0,");
        Refused(Good with { AllowsCommands = false }, allows: true, JobCode.CommandsNotAllowed, "S=1 _1=shop,,,,=2.0,");
        Assert.Equal("_COMMANDS=version S=1 _1=shop,,dmVy,,=2.0,", Told(Good with { Mode = PatchMode.DryRun }));
    }

    [Fact]
    public void What_a_helper_script_does_is_told_line_by_line()
    {
        var script = new HelperScriptFacts("no-update", [new("wiki", "/root/.wiki", "2.0", "/opt/wiki")], [new("/opt/b", true)], "A\nB.");

        var told = Told(Good with { Applications = [new("wiki") { Address = "https://a.example/ct/wiki.sh", Script = script }] });

        var facts = System.Text.Encoding.UTF8.GetString(Convert.FromBase64String(told.Split(',')[6]));
        Assert.Equal("way,no-update\nnote,A B.\npart,wiki,/root/.wiki,2.0,/opt/wiki\nextra,/opt/b,updated\n", facts);
    }

    [Fact]
    public void No_command_is_for_a_host()
    {
        var job = new PatchHost(Good.Id, 60, PatchMode.Apply, [], Good.Script)
        {
            AllowsCommands = true,
            Applications = [Shop],
            Protection = Good.Protection,
        };

        Refused(job, allows: true, JobCode.UnsupportedJob, "_COMMANDS=refused S=1 _1=shop,,,,=2.0,");
    }

    [Fact]
    public void An_order_that_is_not_plain_makes_the_job_invalid()
    {
        ApplicationOrder[][] wrong =
        [
            [null!], [new("../shop")], [Shop, Shop], [Shop with { UpdateCommand = "a\nb" }], [Shop with { Newest = [new("1,2")] }],
            [Shop with { Newest = [new("1", "../x")] }], [new("wiki") { Address = "https://a.example/,/ct/wiki.sh" }],
            [Shop with { Script = new("releases", [new("a", "/root/a,b")], []) }], [Shop with { Script = new("a\nb", [], []) }],
            [Shop with { Script = new("releases", [], [new("/opt/../x", true)]) }],
            [Shop with { Address = "https://a.example/ct/shop.sh" }],
            [.. Enumerable.Range(0, 22).Select(number => new ApplicationOrder($"a{number}"))],
        ];

        Assert.All(wrong, orders => Assert.Equal(JobCode.InvalidJob, PatchChecks.Refusal(Good with { Applications = orders })?.Code));
    }

    private static void Refused(PatchJob job, bool allows, string code, string told)
    {
        Assert.Equal(code, PatchChecks.Unsupported(job, isHost: true, allows)?.Code);
        Assert.Equal(told, Told(job, allows));
    }

    private static string Told(PatchJob job, bool allows = true)
    {
        const string Prefix = "NANNY_APPLICATION";
        var variables = PatchChecks.Command(job, isHost: true, allows).Where(word => word.StartsWith(Prefix, StringComparison.Ordinal));
        return string.Join(' ', variables.Select(variable => variable[Prefix.Length..]));
    }
}
