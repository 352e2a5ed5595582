namespace NannyOrleans.Scripts.Tests;

/// <summary>Saving and reverting packages with the real dnf, zypper and pacman.</summary>
[Collection(nameof(FamilyLab))]
public sealed class FamilyRevertTests(FamilyLab lab)
{
    // The repository has the installed version of this package, and of no other.
    private const string InstallFromRepository = """
        cd /tmp; printf '%s\n' 'Name: lab-tls' 'Version: 3.0.5' 'Release: 1' 'Summary: s' 'License: none' 'BuildArch: noarch' \
            %description d %files >s
        rpmbuild --quiet -bb --define '_rpmdir /srv/repo' s && rpm -U /srv/repo/noarch/lab-tls-3.0.5-1.noarch.rpm \
            && rm -r /srv/repo/repodata && createrepo_c -q /srv/repo
        """;

    private const string FillCache = """
        cd /tmp; mkdir -p /var/cache/pacman/pkg; pacman -Q | grep ^lab- | while read -r name version; do
            printf 'pkgname = %s\npkgver = %s\narch = any\n' $name $version >.PKGINFO
            tar -czf /var/cache/pacman/pkg/$name-$version-any.pkg.tar.gz .PKGINFO
        done
        """;

    // The repository has the installed versions of these two. The old lab-tls refuses to be installed over a newer version.
    private const string InstallOneThatRefuses = """
        cd /tmp
        install() {
            printf '%s\n' "Name: $1" "Version: $2" 'Release: 1' 'Summary: s' 'License: none' 'BuildArch: noarch' \
                %description d %pre "$3" %files >s
            rpmbuild --quiet -bb --define '_rpmdir /srv/repo' s && rpm -U /srv/repo/noarch/$1-$2-1.noarch.rpm
        }
        install lab-db 8.0.33 : && install lab-tls 3.0.5 '! grep -qs 3.0.13 /usr/share/lab-tls/version' \
            && rm -r /srv/repo/repodata && createrepo_c -q /srv/repo
        """;

    // pacman ignores a script that fails, so this one kills it, as a lack of memory could.
    private const string KillPacmanHalfway = """
        cd /tmp; printf 'pkgname = lab-tls\npkgver = 3.0.2-1\narch = any\n' >.PKGINFO
        echo 'post_upgrade() { kill -KILL $PPID; }' >.INSTALL
        tar -czf /var/cache/pacman/pkg/lab-tls-3.0.2-1-any.pkg.tar.gz .PKGINFO .INSTALL
        """;

    [Theory]
    [Long]
    [InlineData("dnf", "! dnf -q repoquery --userinstalled | grep lab-db")]
    [InlineData("zypper", "grep -x lab-db /var/lib/zypp/AutoInstalled")]
    [InlineData("pacman", "pacman -Qd lab-db")]
    public async Task A_revert_that_fails_halfway_ends_on_the_new_versions(string family, string isStillDependency)
    {
        var container = await lab.Container(family);
        await container.Run(family is "pacman" ? $"{FillCache}\n{KillPacmanHalfway}" : InstallOneThatRefuses);
        (await container.PatchAfter($"export {RevertRun.Saving}")).Succeeded();
        await (family is "zypper" ? container.Run("echo lab-db >/var/lib/zypp/AutoInstalled") : container.Mark("lab-db", true));
        var updated = await container.Versions();

        await using var running = container.StartPatchAfter($"export {RevertRun.Reverting("lab-db,lab-tls")}");
        var revert = await running.End();

        Assert.True(revert.Output.Contains("the new versions were installed again", StringComparison.Ordinal), $"{revert}");
        Assert.NotEqual(0, revert.ExitCode);
        Assert.Equal(updated, await container.Versions());
        await container.Run(isStillDependency);
    }

    [Fact]
    [Long]
    public async Task A_complete_revert_stays_although_rpm_reports_an_error()
    {
        var container = await lab.Container("dnf");
        await container.Run(InstallFromRepository);
        (await container.PatchAfter($"export {RevertRun.Saving}")).Succeeded();
        await container.Run("""
            printf '#!/bin/sh\n/usr/bin/rpm "$@" && [ "$1" != -Uv ]\n' >/usr/local/bin/rpm; chmod 755 /usr/local/bin/rpm
            """);

        var revert = await Revert(container, "lab-tls");

        Assert.Contains("lab-tls reverted", revert.States, StringComparison.Ordinal);
        Assert.Contains("rpm has reported an error", revert.Result.Output + revert.Result.Errors);
    }

    [Theory]
    [Long]
    [InlineData("dnf")]
    [InlineData("zypper")]
    public async Task A_package_whose_old_version_the_repository_had_is_reverted_without_it(string family)
    {
        var container = await lab.Container(family);
        await container.Run(InstallFromRepository);

        var update = (await container.PatchAfter($"export {RevertRun.Saving}")).Succeeded();

        Assert.Equal(["lab-db", "lab-slow", "lab-web"], update.Saved!.Missing);
        Assert.Equal("not-revertible", (await Revert(container, "lab-db")).Code);
        Assert.Equal("lab-db updated, lab-slow updated, lab-tls reverted, lab-web updated", (await Revert(container, "lab-tls")).States);
        Assert.Contains("lab-tls 3.0.5-1", await container.Versions());
    }

    [Fact]
    [Long]
    public async Task Pacman_reverts_the_whole_update_from_its_cache()
    {
        var container = await lab.Container("pacman");
        var before = await container.Versions();
        await container.Run(FillCache);

        Assert.Empty((await container.PatchAfter($"export {RevertRun.Saving}")).Succeeded().Saved!.Missing);

        Assert.DoesNotContain("updated", (await Revert(container, "lab-tls")).States, StringComparison.Ordinal);
        Assert.Equal(before, await container.Versions());
    }

    private static async Task<RevertRun> Revert(FamilyContainer container, string package)
    {
        await using var revert = container.StartPatchAfter($"mount -t tmpfs -o size=1m none /srv; export {RevertRun.Reverting(package)}");
        return new(await revert.End());
    }
}
