using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Protections;

/// <summary>Unsigned code runs only with both permissions, after a snapshot or backup, and from the address that was shown.</summary>
public sealed class ApplicationRulesTests
{
    private const string Address = "https://scripts.example/main/ct/wiki.sh";
    private const string Fork = "https://fork.example/main/ct/wiki.sh";

    private static readonly Application Shop = new("shop", "shop -v", "shop upgrade") { Repository = "https://forge.example/a/shop" };
    private static readonly GuestSettings Allowed = new() { AllowCommands = true };
    private static readonly GuestSettings WithShop = Allowed with { Applications = [Shop] };

    private static readonly NodeView Host = new(Some.Pve1, Some.Agent, null, NodeStatus.Online, Some.Noon, null, [], Some.Noon, null)
    {
        GuestCount = new(0, 0, 0, 0, 0, 0),
        GuestResources = new(0, 0, 0, 0, 0, 0, 0, 0, 0, 0),
    };

    [Fact]
    public void An_installation_gets_the_shown_address_the_commands_and_a_required_snapshot_or_backup()
    {
        var entry = Rules(Entry(), Guest(Wiki()), WithShop).Value!;

        var job = (PatchJob)entry.Job;
        Assert.True(job.AllowsCommands);
        Assert.Equal([("wiki", Address, null), ("shop", null, "shop upgrade")], Running(entry));
        Assert.Equal(ProtectionMethod.SnapshotOrBackup, job.Protection!.Policy.Method);
        Assert.True(job.Protection.Policy.IsRequired());
        Assert.Equal(
            $", application wiki: helper script {Address}, application shop: version command {AuditTexts.DigestOf("shop -v")}"
            + $", application shop: update command {AuditTexts.DigestOf("shop upgrade")}",
            entry.Operation.Applications!.ForAudit());
        Assert.Null(ApplicationRun.Warning(entry.Operation));
    }

    [Fact]
    public void A_scope_chooses_the_method_but_can_neither_make_it_optional_nor_switch_it_off()
    {
        var optional = new Protection { Method = ProtectionMethod.Backup, Need = ProtectionNeed.IfPossible };
        var policy = Rules(Entry(), Guest(Wiki()), Allowed, optional).Value!.Job.Protection!.Policy;
        Assert.Equal((ProtectionMethod.Backup, ProtectionNeed.Required), (policy.Method, policy.Need));

        var none = new Protection { Method = ProtectionMethod.None };
        Assert.Equal(JobCode.NoProtection, Rules(Entry(), Guest(Wiki()), Allowed, none).Refusal?.Code);
        Assert.Equal(JobCode.NoProtection, Rules(Entry(Order() with { Protection = none }), Guest(Wiki()), Allowed).Refusal?.Code);
    }

    [Fact]
    public void Each_refusal_has_its_code_and_cure()
    {
        var host = new Target(Some.Cluster, "lab", Host, null);
        Refused(Rules(Entry(), Guest(Wiki()), new()).Refusal, JobCode.CommandsNotAllowed, "allow_commands");
        Refused(Rules(Entry(), Guest(null), Allowed).Refusal, ApplicationRules.NotChecked, "Check its applications");
        Refused(Rules(Entry(), Guest([]), Allowed).Refusal, "source-not-there", "no helper script");
        Refused(Rules(Entry(), Guest(Wiki("https://a.example/$(id)/ct/wiki.sh")), Allowed).Refusal, "source-not-there", "no helper script");
        Refused(Rules(Entry(), host, WithShop).Refusal, "source-not-there", "Proxmox VE host");
        Refused(Rules(Entry(Order(PatchMode.DryRun)), host, WithShop).Refusal, "source-not-there", "Proxmox VE host");

        var job = Rules(Entry(), Guest(Wiki()), Allowed).Value!.Job;
        Refused(Unmet(job, [.. Capability.All]), JobCode.CommandsNotAllowed, "On pve1, set update_commands: true in /etc/nannyagent");
        Refused(Unmet(job, [Capability.Protection]), JobCode.UnsupportedJob, "Upgrade");
        Assert.Null(Unmet(job, [.. Capability.All, Capability.UpdateCommands]));
    }

    [Fact]
    public void A_check_needs_no_permission_and_carries_no_command_that_may_not_run()
    {
        var check = Entry(Order(PatchMode.DryRun));
        var ofHelper = Rules(check, Guest(Wiki()), new()).Value!;
        Assert.Null(Unmet(ofHelper.Job, []));
        Assert.Null(ofHelper.Job.Protection);

        var forbidden = (PatchJob)Rules(check, Guest(null), WithShop with { AllowCommands = null }).Value!.Job;
        Assert.True(forbidden is { AllowsCommands: false, Applications: [{ Name: "shop", VersionCommand: null, UpdateCommand: null }] });
        Assert.Equal(JobCode.UnsupportedJob, Unmet(forbidden, [])?.Code); // an older agent would pass it over in silence

        var allowed = (PatchJob)Rules(check, Guest(null), WithShop).Value!.Job;
        Assert.True(allowed.Applications is [{ VersionCommand: "shop -v", UpdateCommand: null }]);
    }

    [Fact]
    public void The_newest_versions_come_from_the_forges_only_while_asking_them_is_on()
    {
        var forges = new ForgeAnswers(new Dictionary<string, ForgeAnswer>
        {
            [Address] = new([new("2.0", "wiki")], null) { Script = new("releases", [], []) },
            [Shop.Repository!] = new([new("2,0")], null),
        });
        var asking = WithShop with { AskForges = true };

        Assert.Equal([Shop.Repository!, Address], ApplicationRules.AddressesToAsk(Entry().Operation, Guest(Wiki()), asking));
        Assert.Empty(ApplicationRules.AddressesToAsk(Entry().Operation, Guest(Wiki()), WithShop));
        var on = ((PatchJob)Rules(Entry(), Guest(Wiki()), asking, forges: forges).Value!.Job).Applications;
        Assert.True(on is [{ Newest: [{ Version: "2.0" }], Script: not null }, { Newest: null, WhyNoNewest: not null }]);
        var off = ((PatchJob)Rules(Entry(), Guest(Wiki()), WithShop, forges: forges).Value!.Job).Applications!;
        Assert.All(off, order => Assert.StartsWith("Asking forges is off", order.WhyNoNewest, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""["application:wiki"],"tried":[]""", false)] // its download has failed
    [InlineData("""["application:wiki"],"tried":["application:wiki"]""", true)]
    [InlineData("""[],"tried":["application:wiki"]""", true)] // it ran, and its version is as before
    public void A_rollback_holds_what_was_tried_and_names_the_scripts_cause(string lists, bool isHeld)
    {
        var operation = Rules(Entry(), Guest(Wiki()), Allowed).Value!.Operation;
        var report = new JobReport(operation.Id, JobOutcome.Failed, null)
        {
            StandardOutput = $$"""{"mode":"apply","error":{"code":"application-failed","message":"No answer."},"failed":{{lists}}}""",
            Evidence = new() { Failed = [new("unit wiki.service", "wiki.service has stopped")], RolledBack = true },
        };

        var ended = OperationMachine.Report(operation, report, Some.Noon);

        Assert.Matches("^Update rolled back: .*has stopped. No answer. Changes since", ended.Failure!.Message);
        Assert.Equal(isHeld ? ["application:wiki"] : null, RollbackHolds.Of(ended, [ended], [], Some.Noon)?.PackageNames);
    }

    [Theory]
    [InlineData(""","error":{"code":"application-failed","message":"Exit code 1."}""", false)]
    [InlineData("", true)] // the new version itself has failed
    public void A_script_that_fails_while_the_filter_refuses_connections_is_not_held(string error, bool isHeld)
    {
        var operation = Rules(Entry(), Guest(Wiki()), Allowed).Value!.Operation;
        var report = new JobReport(operation.Id, JobOutcome.Failed, null)
        {
            StandardOutput = $$"""
                {"mode":"apply","packages":[{"name":"application:wiki","to":"2"}],"kept_back":[],"held":[],"removed":[],"failed":[],
                "reboot_required":false,"warnings":[],"tried":["application:wiki"]{{error}}}
                """,
            Evidence = new()
            {
                Failed = [new("unit wiki.service", "wiki.service has stopped")],
                RolledBack = true,
                Isolation = new() { Blocked = ["192.0.2.1:443"] },
            },
        };

        var ended = OperationMachine.Report(operation, report, Some.Noon);

        Assert.Contains("without isolation", ended.Failure!.Message, StringComparison.Ordinal);
        Assert.Equal(isHeld, RollbackHolds.Of(ended, [ended], [], Some.Noon) is not null);
    }

    [Fact]
    public void An_application_with_the_helper_scripts_name_replaces_it()
    {
        var settings = Allowed with { Applications = [Shop with { Name = "Wiki" }] };

        Assert.Equal([("Wiki", null, "shop upgrade")], Running(Rules(Entry(), Guest(Wiki()), settings).Value!));
    }

    [Fact]
    public void At_its_turn_it_keeps_its_address_and_gets_the_permission_and_commands_of_then()
    {
        var first = Rules(Entry(), Guest(Wiki()), Allowed).Value!;
        var waited = (first with { Asked = new([], null) }).AsAsked();

        var again = Rules(waited, Guest(Wiki(Fork)), WithShop).Value!;

        Assert.Equal([("wiki", Address, null), ("shop", null, "shop upgrade")], Running(again));
        var prepared = OperationMachine.Prepare(first.Operation, again.Operation);
        Assert.Contains(AuditTexts.DigestOf("shop upgrade"), prepared.Applications!.ForAudit());
        Assert.Equal(JobCode.CommandsNotAllowed, Rules(waited, Guest(Wiki()), new()).Refusal?.Code);
    }

    [Fact]
    public void A_plan_binds_the_address_and_runs_nothing_that_it_did_not_show_as_due()
    {
        var check = Entry(Order(PatchMode.DryRun)).Operation with
        {
            Status = OperationStatus.Succeeded,
            Findings = new(PatchMode.DryRun, [], [], [], [], [], false, [], null)
            {
                Applications = [.. Wiki(), new("application:shop", ApplicationState.Current)],
            },
        };
        var approved = Order().HeldTo(check.Id, check, check.Target).Value!;

        var entry = Rules(Entry(approved), Guest(Wiki(Fork)), WithShop).Value!;

        Assert.Equal([("wiki", Address, null), ("shop", null, null)], Running(entry));
    }

    [Fact]
    public void A_privileged_container_is_named_as_a_risk_to_its_host()
    {
        var operation = Rules(Entry(), Guest(Wiki(), isUnprivileged: false), Allowed).Value!.Operation;

        Assert.Contains("take over the host pve1", ApplicationRun.Warning(operation), StringComparison.Ordinal);
    }

    private static void Refused(Refusal? refusal, string code, string words)
    {
        Assert.Equal(code, refusal?.Code);
        Assert.Contains(words, refusal!.Message, StringComparison.Ordinal);
    }

    private static Refusal? Unmet(Job job, string[] capabilities) =>
        JobNeeds.Unmet(job, Some.Pve1, Some.Inventory() with { Capabilities = capabilities });

    private static (string, string?, string?)[] Running(OutboxEntry entry) =>
        [.. ((PatchJob)entry.Job).Applications!.Select(order => (order.Name, order.Address, order.UpdateCommand))];

    private static ApplicationSeen[] Wiki(string address = Address) =>
        [new("application:wiki", ApplicationState.Unknown) { Origin = address }];

    private static PatchOrder Order(PatchMode mode = PatchMode.Apply) => new(mode, [], "admin") { Source = CommandApplications.Name };

    private static OutboxEntry Entry(PatchOrder? order = null) =>
        (order ?? Order()).At(Some.Id(1), Some.Cluster, new(Some.Pve1, new(100), "web-01", PlatformFamily.Debian), Some.Script, Some.Noon);

    private static Target Guest(ApplicationSeen[]? shown, bool isUnprivileged = true)
    {
        var seen = Some.Container() with { Unprivileged = isUnprivileged };
        var guest = new GuestView($"{Some.Cluster}-lxc-100", seen, seen.Status, PlatformFamily.Debian, GuestManagement.Agentless, null)
        {
            OtherSources = [new(Some.Id(9), Some.Noon, 0, false, null) { Source = CommandApplications.Name, Applications = shown }],
        };
        return new(Some.Cluster, "lab", Host, guest);
    }

    private static Outcome<OutboxEntry> Rules(
        OutboxEntry entry, Target target, GuestSettings settings, Protection? usual = null, ForgeAnswers? forges = null)
    {
        Dictionary<string, Protection> scopes = usual is null ? [] : new() { [ProtectionScopes.Default] = usual };
        var ordered = ApplicationRules.Apply(entry, target, settings, scopes, [], forges ?? ForgeAnswers.None);
        return ordered.IsRefused ? ordered : ProtectionScopes.Apply(ordered.Value, target, scopes, []);
    }
}
