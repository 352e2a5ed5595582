using System.Text.Json.Nodes;
using NannyOrleans.EndToEnd.Tests.Protections;

namespace NannyOrleans.EndToEnd.Tests.NextReleases;

/// <summary>Plan, rehearsal and upgrade of small containers of Debian 12, whose Debian 13 is made up.</summary>
public sealed partial class NextReleaseTests(Debian12Lab shared) : IClassFixture<Debian12Lab>
{
    // The new lab-web tries the network while it is installed, so a copy on the bridge would be heard. A test can make it wait.
    private const string Hook = """
        cat >/etc/lab-web.hook <<'END'
        perl -MIO::Socket::INET -e 'IO::Socket::INET->new(PeerAddr => "10.99.255.254:80", Timeout => 0.2)'
        mkdir -p /var/tmp/reached
        while [ -e /var/tmp/hold ]; do sleep 0.1; done
        END
        """;

    private readonly ProtectionLab lab = shared.Lab;

    [Fact]
    public async Task Debian_12_is_planned_rehearsed_and_upgraded_to_13()
    {
        var old = await shared.Start(Hook);
        var before = await old.Fingerprint();

        var plan = await old.Ends(old.Plan(), null);
        Assert.Equal(("12", "13"), ($"{plan["release"]!["from"]}", $"{plan["release"]!["to"]}"));
        Assert.Equal(["base-files", "lab-web", "liblab1t64"], Members(plan["release"]!["packages"], "name").Order());
        Assert.Equal(["liblab1"], PatchingTests.Texts(plan["packages_removed"]));
        Assert.Empty(Members(plan["release"]!["obstacles"], "message"));

        var rehearsal = await old.Ends(old.Rehearse(), null);
        Assert.Equal(["/etc/lab-web.conf.dpkg-dist"], PatchingTests.Texts(rehearsal["rehearsal"]!["new_config_files"]));
        Assert.Equal(before, await old.Fingerprint());
        Assert.Empty(old.Leftovers());
        await old.WasHeardAndNoCopy();

        var start = await lab.Lab.Start(old.Vmid);
        var upgrade = await old.Ends(old.Upgrade(rehearsal), null);
        Assert.Equal("13 trixie", await old.Release());
        Assert.NotEqual(start, await lab.Lab.Start(old.Vmid));
        Assert.Contains("listen 8080", await old.Run("cat /etc/lab-web.conf"));
        Assert.Equal(["/etc/lab-web.conf.dpkg-dist"], PatchingTests.Texts(upgrade["new_config_files"]));
        Assert.Equal([$"nanny-{upgrade["operation_id"]}"], lab.Snapshots(old.Vmid));
        await old.IsKnownAs("13");
    }

    [Fact]
    [Long]
    public async Task A_running_copy_is_not_among_the_machines_and_its_original_answers_meanwhile()
    {
        var old = await shared.Start($"{Hook}\ntouch /var/tmp/hold");
        var rehearsal = old.Rehearse();
        await rehearsal;
        await Reached(OldContainer.Copy);

        // The new tag proves that the list is from a look at the host while the copy ran.
        await lab.Pct("set", $"{old.Vmid}", "--tags", "while-copied");
        var machines = await lab.Server.Until(() => lab.Server.Get("/api/agents"), all => $"{all}".Contains("while-copied"), "the new tag");
        Assert.Single(Members(machines, "name"), IsOriginalOrCopy);
        Assert.Equal("12 bookworm", await old.Release());

        await lab.Lab.Inside(OldContainer.Copy, "rm", "/var/tmp/hold");
        await old.Ends(rehearsal, null);
        Assert.Single(Members(await lab.Server.Get("/api/agents"), "name"), IsOriginalOrCopy);
        await old.WasHeardAndNoCopy();

        bool IsOriginalOrCopy(string name) => name.EndsWith($"old-{old.Vmid}", StringComparison.Ordinal);
    }

    [Theory]
    [Long]
    [InlineData("true", null)]
    [InlineData("kill $(cat /run/web.pid)", "rehearsal-failed")]
    public async Task An_ordinary_update_is_rehearsed_without_touching_the_original(string postInstall, string? failure)
    {
        var vmid = await lab.Guest(breaks: postInstall);
        var guest = new OldContainer(lab, vmid);
        await guest.IsKnownAs("13");
        var before = await guest.Fingerprint();

        var ended = await guest.Ends(guest.Rehearse("packages"), failure);

        Assert.Contains("lab-web", Members(ended["packages"], "name"));
        Assert.Equal(failure is null ? [] : ["tcp port 8080"], Members(ended["rehearsal"]!["failed"], "name"));
        Assert.Equal(before, await guest.Fingerprint());
        Assert.Empty(guest.Leftovers());
    }

    [Fact]
    [Long]
    public async Task Without_nesting_the_plan_names_the_cure_and_the_upgrade_changes_nothing()
    {
        var old = await shared.Start();
        await lab.Pct("set", $"{old.Vmid}", "--delete", "features");
        var before = await old.Fingerprint();

        var plan = await old.Ends(old.Plan(), null);
        await old.Ends(old.Upgrade(), "upgrade-blocked");

        Assert.Equal(["nesting-missing"], Members(plan["release"]!["obstacles"], "code"));
        Assert.Equal(before, await old.Fingerprint());
        Assert.DoesNotContain("features", lab.Conf(old.Vmid));
        Assert.Empty(lab.Snapshots(old.Vmid));
    }

    /// <summary>One member of each object of a list, as text.</summary>
    internal static string[] Members(JsonNode? list, string name) => [.. list!.AsArray().Select(one => $"{one![name]}")];

    // A container that does not run yet makes pct fail.
    private async Task Reached(int vmid)
    {
        var look = CliWrap.Cli.Wrap($"{lab.Lab.RootOf("pve1")}/usr/sbin/pct")
            .WithArguments(["exec", $"{vmid}", "--", "test", "-e", "/var/tmp/reached"])
            .WithValidation(CliWrap.CommandResultValidation.None);
        await lab.Server.Until(async () => await look.ExecuteAsync(), end => end.IsSuccess, $"the installation in {vmid}");
    }
}
