namespace NannyOrleans.Tests.Support;

/// <summary>The clock of a machine for the programs that are started with its <see cref="Environment"/>: set by a file, while they run.</summary>
internal sealed class SetClock(string file)
{
    private const string Faked = "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1";

    /// <summary>Begins with the true time. Skips the test where it can't be done.</summary>
    public static async Task<SetClock> Begin(string file)
    {
        Assert.SkipUnless(File.Exists(Faked), "libfaketime is needed. On Debian: apt-get install libfaketime");
        var clock = new SetClock(file);
        await clock.Set("+0");
        return clock;
    }

    public (string Name, string Value)[] Environment =>
    [
        ("LD_PRELOAD", Faked), ("FAKETIME_TIMESTAMP_FILE", file), ("FAKETIME_NO_CACHE", "1"), ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
        ("FAKETIME_FORCE_MONOTONIC_FIX", "0"), // or every timed wait of .NET returns at once, and its threads spin
    ];

    /// <summary>Sets it.</summary>
    /// <param name="by">How many seconds it is off from now on, with a sign.</param>
    public Task Set(string by) => File.WriteAllTextAsync(file, $"{by}\n");
}
