using System.Collections.Concurrent;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Tests.Simulation;

/// <summary>What played hosts share, wherever their server runs: a package repository, a clock, and the list of what they did.</summary>
internal abstract class PlayedFleet
{
    private static int lastVmid = 500_000;

    /// <summary>The repository: each update is a security update, and versions count up from 1.</summary>
    public ConcurrentQueue<(string Package, int Version, DateTimeOffset At)> Published { get; } = [];

    public ConcurrentQueue<Work> Done { get; } = [];

    /// <summary>Runs in the middle of each installation or restart; false makes it fail.</summary>
    public Func<Work, Task<bool>> AtWork { get; set; } = _ => Task.FromResult(true);

    /// <summary>The exit code of a host's sendmail for a mail to root.</summary>
    public Func<MailRoot, int> Sendmail { get; set; } = _ => 0;

    /// <summary>What the probes of a protected update, or of a later look, find on the machine of this name.</summary>
    public Func<string, Job, Evidence?> Probes { get; set; } = (_, _) => null;

    /// <summary>Plays a job of the machine of this name in the place of its packages; null leaves it to those.</summary>
    public Func<string, Job, Task<JobReport>?> OtherSources { get; set; } = (_, _) => null;

    /// <summary>What the agents of hosts that are added from now on list that they can do; null for an earlier release.</summary>
    public IReadOnlyList<string>? Capabilities { get; set; }

    /// <summary>The services of all machines, and what scripts find beside packages.</summary>
    public PlayedServices OldCode { get; } = new();

    public abstract DateTimeOffset Now { get; }

    /// <summary>A running Debian container with a number of its own.</summary>
    public static GuestSeen Guest(string name, params string[] tags)
    {
        OsRelease debian = new("debian", [], "12", "Debian GNU/Linux 12 (bookworm)");
        return new(new(Interlocked.Increment(ref lastVmid)), GuestType.Lxc, name, GuestStatus.Running, "debian", debian, null, false, null)
        {
            Tags = tags,
            HaManaged = false,
        };
    }

    public void Publish(string package, DateTimeOffset? at = null) =>
        Published.Enqueue((package, Published.Count(update => update.Package == package) + 1, at ?? Now));
}

/// <summary>An installation or restart as its host saw it.</summary>
internal sealed record Work(string Name, IReadOnlyList<string> Tags, Job Job, DateTimeOffset Began)
{
    public DateTimeOffset Ended { get; init; }

    public IReadOnlyDictionary<string, int> Installed { get; init; } = new Dictionary<string, int>();

    /// <summary>Members of <c>db</c> worked one at a time, and <c>web</c> began after <c>dns</c> had ended.</summary>
    public static void AssertGroups(Work[] all)
    {
        var databases = all.Where(work => work.Tags.Contains("db")).OrderBy(work => work.Began).ToArray();
        Assert.All(databases.Zip(databases.Skip(1)), pair => Assert.True(pair.First.Ended <= pair.Second.Began, $"{pair} overlap"));
        var dns = all.Where(work => work.Tags.Contains("dns") && work.Installed.Count > 0).Select(work => work.Ended).DefaultIfEmpty().Max();
        Assert.All(all.Where(work => work.Tags.Contains("web")), web => Assert.True(web.Began >= dns, $"{web} is before dns"));
    }
}
