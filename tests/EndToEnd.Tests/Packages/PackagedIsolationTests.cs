using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.EndToEnd.Tests.Isolations;
using NannyOrleans.Scripts.Tests;
using static NannyOrleans.EndToEnd.Tests.Isolations.NotesGuest;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary>Isolated updates by the agent from its package, under its systemd unit. The node has a network of its own.</summary>
[Collection(nameof(PackageTests))]
public sealed class PackagedIsolationTests(Releases releases) : IClassFixture<Releases>
{
    private const int Unprivileged = 101;
    private const int Privileged = 102;
    private const string Url = "http://127.0.0.1:8090";
    private const string Template = "packages=ca-certificates,postgresql-client";

    private SystemdMachine node = null!;
    private string token = string.Empty;

    [Fact]
    [Long]
    public async Task Both_kinds_of_container_are_rolled_back_without_loss_and_the_filter_outlives_the_service()
    {
        Releases.Need();
        await DebianBase.Path("template");
        await using var booted = node = await SystemdMachine.BootAlone([(releases.Shared.Here, "/opt/repo"), .. InnerLab.Shared]);
        var network = await node.BecomeNode(
            $"guest {Unprivileged} lxc pve9 on notes {Template}", $"guest {Privileged} lxc pve9 on old-notes {Template} privileged");
        await InstallPackages();
        await Ctl("protection set default --method snapshot --revert --isolate");
        await using var first = await Create(Unprivileged, command => node.Inside(Unprivileged, command), network);
        await using var second = await Create(Privileged, command => node.Inside(Privileged, command), network);
        Assert.NotEqual("0", await ReadIdOfRoot(first));
        Assert.Equal("0", await ReadIdOfRoot(second));

        await Task.WhenAll(RollBack(first), RollBack(second));
        await KillAgent(second);
    }

    private static async Task<string> ReadIdOfRoot(NotesGuest guest) => (await guest.Run("awk '{ print $2 }' /proc/self/uid_map")).Trim();

    // The version only breaks if its download passes the filter.
    private async Task RollBack(NotesGuest guest)
    {
        await guest.Offer("lab-notes", "2", $"if {Download}; then {BadMigration}; fi");

        var output = await node.RunToEnd($"{{ {BuildCtl($"install lxc-{guest.Vmid} --yes")} || true; }}");

        Assert.True(Regex.IsMatch(output, @"none\s+of\s+their\s+data\s+was\s+lost"), output);
        Assert.Equal("1 1 1", await guest.ReadVersions());
        await guest.AssertNothingIsLost();
    }

    private async Task KillAgent(NotesGuest guest)
    {
        await guest.Offer("lab-tool", "2", $"touch /hold; {Hold}; {BadMigration}");
        await using var update = node.Start(BuildCtl($"install lxc-{guest.Vmid} --yes"));
        await Waiting.Until(() => guest.Run("ls /held || true"), file => file is not "", "the installation");
        try
        {
            Assert.Contains("Isolation of a guest", await node.Succeed("systemctl list-units 'nannyagent-*' --full"));
            await node.Succeed("systemctl kill --signal KILL --kill-whom main nannyagent");
        }
        finally
        {
            await guest.Run("rm /held");
        }

        await update.Line("none of their data was lost");
        await guest.AssertNothingIsLost();
        Assert.DoesNotContain("Isolation of a guest", await node.Succeed("systemctl list-units 'nannyagent-*' --full"));
    }

    private async Task InstallPackages()
    {
        var installed = await node.Succeed($"cd /opt/repo/{Releases.Old}/repo && apt-get -qq -y install ./nannyorleans_* ./nannyctl_*");
        var password = Regex.Match(installed, "password '([^']+)'").Groups[1].Value;
        var form = $"grant_type=password&client_id=nanny-cli&scope=api&username=admin&password={password}";
        token = $"{JsonNode.Parse(await node.Succeed($"curl -sf {Url}/connect/token -d '{form}'"))!["access_token"]}";

        await using var installer = node.Start($"curl -fsSL {Url}/install.sh | sh");
        await Ctl($"host approve {(await installer.Line("user_code=")).Split("user_code=")[1]} --yes");
        Assert.True(await installer.Exit() is 0, installer.Log);
        var list = $"sleep 1; curl -s -H 'Authorization: Bearer {token}' {Url}/api/agents";
        await node.WithJournal(Waiting.Until(() => node.Try(list), machines => machines.Contains("old-notes"), "the node's guests"));
    }

    private Task<string> Ctl(string arguments) => node.Succeed(BuildCtl(arguments));

    private string BuildCtl(string arguments) => $"NANNY_URL={Url} NANNY_TOKEN={token} nannyctl {arguments}";
}
