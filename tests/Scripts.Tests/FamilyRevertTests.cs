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
        await using var revert = container.StartPatchAfter($"mount -t tmpfs none /srv; export {RevertRun.Reverting(package)}");
        return new(await revert.End());
    }
}
