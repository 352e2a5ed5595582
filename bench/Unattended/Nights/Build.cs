namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>A copy of the build under test, so that the clone can be edited and rebuilt while nights are running.</summary>
/// <param name="folder">Where the copy is.</param>
internal sealed class Build(string folder)
{
    private const string Home = "/usr/lib/nannyorleans";

    /// <summary>The server and its unit, laid out as its package installs them. It becomes a layer of the server's guest.</summary>
    public string ServerLayer => $"{folder}/server";

    public string Agent => $"{folder}/agent/nannyagent";

    public string CtlFolder => $"{folder}/ctl";

    public async Task CopyFrom(Programs programs)
    {
        Directory.CreateDirectory($"{ServerLayer}{Home}");
        Directory.CreateDirectory($"{ServerLayer}/usr/lib/systemd/system");
        await Command.Run("cp", "-r", Path.GetDirectoryName(programs.Server)!, $"{ServerLayer}{Home}/current");
        await Command.Run("cp", "-r", Path.GetDirectoryName(programs.Agent)!, Path.GetDirectoryName(programs.Ctl)!, folder);
        await Command.Run("install", $"{programs.Root}/deploy/settings.sh", $"{ServerLayer}{Home}");
        var unit = (await File.ReadAllTextAsync($"{programs.Root}/deploy/nanny-api.service"))
            .Replace("/opt/nannyorleans/api", $"{Home}/current", StringComparison.Ordinal)
            .Replace("/opt/nannyorleans", Home, StringComparison.Ordinal)
            .Replace("Type=simple", "Type=notify\nTimeoutStartSec=30min", StringComparison.Ordinal);
        await File.WriteAllTextAsync($"{ServerLayer}/usr/lib/systemd/system/nanny-api.service", unit);
        await Command.Run("chmod", "-R", "a+rX", ServerLayer);
    }
}
