namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The configured guests and an index of their packages. It is made once and kept in the lab's cache.</summary>
internal sealed class Template
{
    private Template(string tools)
    {
        Plan = [.. Lab.BuildPlan(Guest.All, tools)];
        Folder = $"/var/cache/nanny-lab/nights-{Scripts.ComputeKey(["set-up.sh"], Plan)}";
    }

    public IReadOnlyList<string> Plan { get; }

    public string Folder { get; }

    /// <summary>The index of the packages in <c>pool</c>, as apt reads it.</summary>
    public string IndexFile => $"{Folder}/Packages";

    public static async Task<Template> Prepare(string scratch, string tools)
    {
        var template = new Template(tools);
        if (!Directory.Exists(template.Folder))
        {
            await Console.Error.WriteLineAsync("Setting up the guests. This is done once, and takes some minutes.");
            await template.Build(scratch);
        }

        return template;
    }

    /// <summary>Gives a stopped guest the files of the template.</summary>
    public Task CopyTo(Lab lab, Guest guest) => RunTar(lab.GetFolder(guest), "-xf", $"{Folder}/{guest}.tar");

    /// <summary>Copies Debian's original packages and their index to a directory, which apt can then use as a source.</summary>
    public void CopyArchive(string target)
    {
        Directory.CreateDirectory($"{target}/pool");
        File.Copy(IndexFile, $"{target}/Packages");
        foreach (var package in new DirectoryInfo($"{Folder}/pool").GetFiles().Where(file => file.LinkTarget is not null))
        {
            package.CopyTo($"{target}/pool/{package.Name}");
        }
    }

    private async Task Build(string scratch)
    {
        var building = $"{Folder}.{Environment.ProcessId}";
        Directory.CreateDirectory($"{building}/pool");
        try
        {
            await SetUpGuests(building, scratch);
            await File.WriteAllTextAsync($"{building}/Packages", await Command.Run("env", "-C", building, "dpkg-scanpackages", "pool"));

            // Another run may have been faster.
            if (!Directory.Exists(Folder))
            {
                Directory.Move(building, Folder);
            }
        }
        finally
        {
            await Command.Run("rm", "-rf", building);
        }
    }

    private async Task SetUpGuests(string building, string scratch)
    {
        await using var lab = new Lab($"{scratch}/template", Guest.All);
        await lab.Create(Plan);
        await Task.WhenAll(Guest.All.Select(async guest =>
        {
            await lab.RunPct("start", guest);
            await Command.Run(lab.BuildCommand(guest, Scripts.BuildCommand("set-up.sh", guest.Name)));
            await lab.RunPct("shutdown", guest);
            await RunTar(lab.GetFolder(guest), "-cf", $"{building}/{guest}.tar", "--exclude=*.journal", "upper", "base");
        }));

        foreach (var package in Guest.All.SelectMany(lab.ListPackageFiles).DistinctBy(GetPackageName))
        {
            File.CreateSymbolicLink($"{building}/pool/{GetPackageName(package)}.deb", package);
        }
    }

    private static string GetPackageName(string file) => Path.GetFileName(file).Split('_')[0];

    // overlayfs marks a replaced directory with an extended attribute.
    private static Task<string> RunTar(string folder, params string[] words) =>
        Command.Run(["tar", "-C", folder, "--numeric-owner", "--xattrs", "--xattrs-include=*", .. words]);
}
