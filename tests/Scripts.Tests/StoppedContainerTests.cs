namespace NannyOrleans.Scripts.Tests;

/// <summary>Stopping containers for an isolated guest's snapshot, with the real systemd and Docker.</summary>
[Collection(nameof(FamilyLab))]
[Long]
public sealed class StoppedContainerTests(FamilyLab lab)
{
    // Both note their stop. The database's entrypoint doesn't pass the signal on, and the application is slow.
    private const string Setup = """
        set -e; until systemctl is-system-running --wait | grep -q 'running\|degraded'; do sleep 0.2; done
        echo '{"storage-driver": "vfs", "iptables": false, "ip6tables": false, "bridge": "none",
            "exec-opts": ["native.cgroupdriver=cgroupfs"]}' >/etc/docker/daemon.json
        systemctl reset-failed; systemctl restart docker
        cd "$(mktemp -d)"; mkdir bin /srv/data; cp /usr/bin/busybox bin; ln -s busybox bin/sh
        idle='while :; do busybox sleep 999 & wait; done'
        printf '#!/bin/sh\ntrap "echo database >>/data/stops; exit" TERM; busybox httpd -p 5432; %s\n' "$idle" >bin/postgres
        printf '#!/bin/sh\ntrap "busybox sleep 2; echo application >>/data/stops; exit" TERM; %s\n' "$idle" >bin/shop
        chmod 755 . bin bin/*; tar -c . | docker import - lab
        run='docker run -d --network host --restart unless-stopped -v /srv/data:/data'
        $run --name db lab sh -c '/bin/postgres; true'; $run --name shop lab /bin/shop; $run --name retired lab /bin/shop
        until grep -qx postgres /proc/[0-9]*/comm; do sleep 0.1; done 2>/dev/null
        docker stop retired; : >/srv/data/stops
        """;

    private const string ListRunning = "docker ps --format '{{.Names}}' | sort; find /etc/systemd/system -name 'nanny*'";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Containers_stop_before_their_database_and_come_back_even_in_a_guest_that_boots_from_its_snapshot(bool boots)
    {
        var guest = await lab.Container("docker-unit");
        await guest.Run(Setup);
        var names = (await guest.Run("docker ps -aq --no-trunc | sed s/^/docker:/")).ReplaceLineEndings(" ");
        await Call(guest, "pause_jobs 600 :");

        Assert.DoesNotContain("@failed", await Call(guest, $"stop_applications '' '' '{names}'"));
        Assert.Equal("application\ndatabase\n", await guest.Run("cat /srv/data/stops; docker ps -q"));

        if (boots)
        {
            await guest.Reboot();
            await guest.Run("until systemctl is-system-running --wait 2>/dev/null | grep -q 'running\\|degraded'; do sleep 0.2; done");
        }
        else
        {
            Assert.DoesNotContain("@started", await Call(guest, "start_applications"));
        }

        Assert.Equal("db\nshop\n", await guest.Run(ListRunning));
    }

    private static Task<string> Call(FamilyContainer guest, string call) =>
        guest.Run(CatalogueScript.ReadPart("observe.sh") + CatalogueScript.ReadPart("pause-guest.sh") + call);
}
