using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Tests.Inventories;

public sealed class UnfinishedPackagesTests : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("nannyagent-dpkg-").FullName;

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Theory]
    [InlineData("install ok installed", "tmp.i", false)]
    [InlineData("hold ok installed", null, false)]
    [InlineData("deinstall ok config-files", null, false)]
    [InlineData("install ok installed", "0003", true)]
    [InlineData("install ok unpacked", null, true)]
    [InlineData("install ok half-configured", null, true)]
    [InlineData("install ok triggers-pending", null, true)]
    [InlineData("install reinstreq installed", null, true)]
    public void Reads_the_status_and_the_journal(string status, string? journal, bool isUnfinished)
    {
        var packages = new UnfinishedPackages(new Host(root, "/usr/bin"));
        Assert.Null(packages.Read());

        Directory.CreateDirectory($"{root}/var/lib/dpkg/updates");
        File.WriteAllText($"{root}/var/lib/dpkg/status", "Package: bash\nStatus: install ok installed\nDescription: x\n Status: none\n\n");
        Assert.False(packages.Read());

        File.AppendAllText($"{root}/var/lib/dpkg/status", $"Package: pve-manager\nStatus: {status}\n");
        if (journal is not null)
        {
            File.WriteAllText($"{root}/var/lib/dpkg/updates/{journal}", string.Empty);
        }

        Assert.Equal(isUnfinished, packages.Read());
    }
}
