using System.Globalization;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>The time of day of server, agents and hosts. It runs as usual between its jumps. Lengths of time are not changed.</summary>
internal sealed class JumpingClock(Homelab homelab)
{
    private const string Library = "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1";

    private long secondsAhead;

    public DateTimeOffset Now => DateTimeOffset.UtcNow.AddSeconds(secondsAhead);

    /// <summary>The variables of a program that has this clock.</summary>
    public string[] Variables =>
    [
        $"LD_PRELOAD={Library}", $"FAKETIME_TIMESTAMP_FILE={ClockFile}", "FAKETIME_NO_CACHE=1", "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME_FORCE_MONOTONIC_FIX=0", // or every timed wait of .NET returns at once
    ];

    private string ClockFile => $"{homelab.Folder}/clock";

    private string JumpsFile => $"{homelab.Folder}/clock-jumps";

    /// <summary>Makes the hosts convert the times that they pass to their containers, whose clock can't be changed.</summary>
    public async Task ConvertTimesForContainers()
    {
        var script = await File.ReadAllTextAsync($"{AppContext.BaseDirectory}/Guests/lxc-attach.sh");
        foreach (var path in Machine.Hosts.Select(host => $"{homelab.Root(host.Name)}/usr/sbin/lxc-attach"))
        {
            await File.WriteAllTextAsync(path, script.Replace("JUMPS", $"'{JumpsFile}'", StringComparison.Ordinal));
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    /// <summary>Sets it forward. A time that has passed changes nothing.</summary>
    public async Task Set(DateTimeOffset time)
    {
        secondsAhead = Math.Max(secondsAhead, (long)Math.Ceiling((time - DateTimeOffset.UtcNow).TotalSeconds));
        var seconds = secondsAhead.ToString(CultureInfo.InvariantCulture);
        var realTime = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await File.AppendAllTextAsync(JumpsFile, $"{realTime + secondsAhead} {secondsAhead} {realTime}\n");
        await File.WriteAllTextAsync($"{ClockFile}.new", $"+{seconds}\n");
        File.Move($"{ClockFile}.new", ClockFile, overwrite: true);
        await homelab.Lab("clock", seconds);
    }
}
