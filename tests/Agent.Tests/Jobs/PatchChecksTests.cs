using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Jobs;

public sealed class PatchChecksTests
{
    private static readonly PatchGuest Good = RunningAgent.Job(new("apt-update.sh", new('a', 64)), exclusions: ["nginx", "linux-*"]);

    public static TheoryData<string, PatchGuest> Bad => new()
    {
        { "is not a vmid", Good with { Vmid = new Vmid(99) } },
        { "is not from 1 to 86400", Good with { TimeoutSeconds = 0 } },
        { "is not from 1 to 86400", Good with { TimeoutSeconds = 86401 } },
        { "neither dry-run nor apply", Good with { Mode = (PatchMode)7 } },
        { "there is no script", Good with { Script = null! } },
        { "is not a script's name", Good with { Script = Good.Script with { Name = "../credentials.json" } } },
        { "is not a script's name", Good with { Script = Good.Script with { Name = "" } } },
        { "is not a script's name", Good with { Script = Good.Script with { Name = ".hidden" } } },
        { "is not a script's name", Good with { Script = Good.Script with { Name = null! } } },
        { "is not 64 hex digits", Good with { Script = Good.Script with { Sha256 = new('A', 64) } } },
        { "is not 64 hex digits", Good with { Script = Good.Script with { Sha256 = new('a', 63) } } },
        { "is not 64 hex digits", Good with { Script = Good.Script with { Sha256 = "../../../../etc/passwd" } } },
        { "packages to skip is missing", Good with { Exclusions = null! } },
        { "'--root=/' is not a package name", Good with { Exclusions = ["--root=/"] } },
        { "'a,b' is not a package name", Good with { Exclusions = ["a,b"] } },
        { "'$(id)' is not a package name", Good with { Exclusions = ["$(id)"] } },
        { "a check for updates restarts no service", Good with { Mode = PatchMode.DryRun, RestartServices = new([]) } },
        { "are not up to 200 names", Good with { RestartServices = new(["a,b"]) } },
        { "are not up to 200 names", Good with { RestartServices = new(null!) } },
        { "are not up to 200 names", Good with { RestartServices = new([.. Enumerable.Repeat("a", 201)]) } },
        { "are not up to 200 names", Good with { NeverRestart = ["a b"] } },
        { "cannot follow a plan", Good with { Plan = new('a', 64), RestartServices = new([]) { Alone = true } } },
        { "more than 256 packages", Good with { Exclusions = [.. Enumerable.Repeat("a", 257)] } },
    };

    [Fact]
    public void A_good_job_is_taken() => Assert.Null(PatchChecks.Refusal(Good));

    [Fact]
    public void Facts_of_manifests_reach_the_script_only_in_their_form()
    {
        var fact = $"{new string('a', 64)}:linux/arm/v7:-";

        Assert.Null(PatchChecks.Refusal(Good with { Manifests = [fact] }));
        Assert.Contains($"NANNY_MANIFESTS={fact}", PatchChecks.Command(Good with { Manifests = [fact] }, isHost: true));
        Assert.NotNull(PatchChecks.Refusal(Good with { Manifests = [$"{fact} x"] }));
    }

    [Fact]
    public void The_owners_choices_reach_the_script()
    {
        var job = Good with { RecentVersions = ["a=1", "b=2"], JobWaitSeconds = 60, UsesPackageBlacklist = true };

        Assert.Equal(
            ["NANNY_RECENT_VERSIONS=a=1,b=2", "NANNY_JOB_WAIT=60", "NANNY_USE_BLACKLIST=1"],
            PatchChecks.Command(job, isHost: true).Except(PatchChecks.Command(Good, isHost: true)));
    }

    [Fact]
    public void Blocked_versions_reach_the_script_and_survive_a_revert_and_a_watch_only_check()
    {
        var script = Good.Script with { Signer = ScriptSigner.Catalogue };
        var check = Good with { Mode = PatchMode.DryRun, Script = script, HeldVersions = ["nginx=2"], BlockedVersions = ["nginx=2"] };

        Assert.Equal(["NANNY_HELD_VERSIONS=nginx=2", "NANNY_BLOCKED_VERSIONS=nginx=2"], ListVariables(check));
        Assert.Equal(["NANNY_HELD_VERSIONS=nginx=2", "NANNY_KEEP_BLOCKS=1"], ListVariables((PatchJob)WatchOnly.Admit(check)!));
        Assert.Equal(["NANNY_KEEP_BLOCKS=1"], ListVariables(Good.WithoutSelection()));

        static IEnumerable<string> ListVariables(PatchJob job) =>
            PatchChecks.Command(job, isHost: true).Where(word => word.StartsWith("NANNY_", StringComparison.Ordinal));
    }

    [Fact]
    public void The_id_of_the_known_list_of_packages_reaches_the_script_only_as_a_hash()
    {
        var id = new string('a', 64);

        Assert.Null(PatchChecks.Refusal(Good with { KnownPackages = id }));
        Assert.Contains($"NANNY_PACKAGES_KNOWN={id}", PatchChecks.Command(Good with { KnownPackages = id }, isHost: true));
        Assert.DoesNotContain(PatchChecks.Command(Good, isHost: true), word => word.StartsWith("NANNY_PACKAGES", StringComparison.Ordinal));
        Assert.All(["", id[1..], $"{id[2..]} x"], wrong => Assert.NotNull(PatchChecks.Refusal(Good with { KnownPackages = wrong })));
    }

    [Fact]
    public void Services_are_restarted_by_variables_and_never_on_a_host()
    {
        var ofGuest = Good with { RestartServices = new(["db", "pg@*"]) };
        var ofMachine = new PatchHost(Good.Id, 60, PatchMode.Apply, [], Good.Script) { RestartServices = new([]) { Alone = true } };

        var command = string.Join(' ', PatchChecks.Command(ofGuest, isHost: true));
        Assert.Contains(" NANNY_RESTART_SERVICES=after NANNY_NEVER_RESTART=db,pg@* timeout ", command, StringComparison.Ordinal);
        Assert.Contains("NANNY_RESTART_SERVICES=alone", PatchChecks.Command(ofMachine, isHost: false));
        Assert.Contains("NANNY_NEVER_RESTART=db", PatchChecks.Command(Good with { NeverRestart = ["db"] }, isHost: true));
        Assert.Contains("NANNY_LIST_RESTARTS=1", PatchChecks.Command(Good with { ListsRestarts = true }, isHost: true));
        Assert.Null(PatchChecks.Unsupported(ofGuest, isHost: true));
        Assert.Null(PatchChecks.Unsupported(ofMachine, isHost: false));
        Assert.Equal(JobCode.UnsupportedJob, PatchChecks.Unsupported(ofMachine, isHost: true)?.Code);
    }

    [Theory]
    [MemberData(nameof(Bad))]
    public void Anything_else_is_refused(string reason, PatchGuest job) =>
        Assert.Contains(reason, PatchChecks.Refusal(job) is { Code: JobCode.InvalidJob, Text: var text } ? text : null, StringComparison.Ordinal);

    [Theory]
    [InlineData("ostype: l26\n", null, null, null)]
    [InlineData("template: 1\nlock: backup\n", "template", "VM is a template", null)]
    [InlineData("ostype: win11\n", "unsupported-system", "VM runs Windows (ostype win11), which is not updated from outside", null)]
    [InlineData("lock: backup\n", null, null, "VM is locked (backup)")]
    public void A_VM_is_judged_by_its_file(string conf, string? code, string? refusal, string? held) =>
        Assert.Equal((code is null ? null : new Cause(code, refusal!), held), PatchChecks.OfVm(new(201), new(GuestType.Qemu, conf)));

    [Fact]
    public void Neither_a_container_nor_nothing_is_a_VM()
    {
        Assert.Equal((new Cause(JobCode.NotOnNode, "VM 201 is not on this host"), null), PatchChecks.OfVm(new(201), null));
        Assert.Equal((new Cause(JobCode.NotOnNode, "VM 201 is not on this host"), null), PatchChecks.OfVm(new(201), new(GuestType.Lxc, "")));
    }

    [Fact]
    public void A_VM_runs_the_script_from_its_file()
    {
        var job = new PatchVm(Good.Id, 60, new(201), PatchMode.DryRun, [], Good.Script);
        Assert.EndsWith("timeout -k 10 60 sh script --dry-run", string.Join(' ', PatchChecks.Command(job, isHost: true)), StringComparison.Ordinal);
        Assert.Contains("is not from 0 to 86400", PatchChecks.Refusal(job with { WaitSeconds = -1 })!.Text, StringComparison.Ordinal);
    }
    [Fact]
    public void What_nobody_waits_for_gets_what_others_leave()
    {
        Assert.StartsWith("nice -n 19 ionice -c 3 pct exec 100 -- ",
            string.Join(' ', PatchChecks.Command(Good with { Vmid = new(100), Gentle = true }, isHost: true)), StringComparison.Ordinal);
        Assert.StartsWith("pct exec 100 -- ", string.Join(' ', PatchChecks.Command(Good with { Vmid = new(100) }, isHost: true)),
            StringComparison.Ordinal);
    }
}
