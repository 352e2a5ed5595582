namespace NannyOrleans.Bench.Applications;

/// <summary>An upgrade from one real release to another, in a guest of its own.</summary>
/// <param name="Name">Its name on the command line, and its guest's hostname.</param>
/// <param name="Application">The application that is upgraded.</param>
/// <param name="From">The installed version.</param>
/// <param name="To">The available version. With a trailing <c>+</c>, a later one is used once Debian has dropped it.</param>
/// <param name="Channel">How the application is installed and updated.</param>
internal sealed record Case(string Name, Application Application, string From, string To, Channel Channel = Channel.Package)
{
    /// <summary>True if the upgrade works and must stay installed.</summary>
    public bool IsGood { get; init; }

    /// <summary>True if the new version exits at once, so that its outage measures how fast a build reacts.</summary>
    public bool ExitsAtStartup { get; init; }

    /// <summary>A shell command with the owner's own changes, which runs before the first start.</summary>
    public string Setup { get; init; } = "";

    /// <summary>A line that only the old package has in its unit.</summary>
    public string OldUnitLine { get; init; } = "";

    /// <summary>Other applications in the guest, which have clients but no update.</summary>
    public IReadOnlyList<Release> Neighbours { get; init; } = [];

    public bool HasWriters { get; init; } = true;

    /// <summary>True if an update command can't download the new version.</summary>
    public bool DownloadFails { get; init; }

    /// <summary>The free space on the guest's disk before the update; null for plenty.</summary>
    public int? FreeMebibytes { get; init; }

    /// <summary>True if the update command deletes the application's data, which only a manual rollback can bring back.</summary>
    public bool ErasesData { get; init; }

    /// <summary>A build that the owner has copied over the package's program.</summary>
    public Release? OwnBuild { get; init; }

    /// <summary>A custom health check that the owner has added, as <c>--probe</c> takes it.</summary>
    public string? HealthCheck { get; init; }

    /// <summary>For a copy whose guest has isolation turned off, the name of the original case.</summary>
    public string? LiveCopyOf { get; init; }

    /// <summary>The releases that the guest starts with, in the order of their installation.</summary>
    public IEnumerable<Release> Installed =>
        Neighbours.Append(new(Application, From, Channel)).OrderByDescending(release => release.Application.IsRuntime);

    public IEnumerable<Application> Applications => Installed.Select(release => release.Application);

    public bool NeedsRepair => !IsGood && !ErasesData;

    public bool NeedsDocker => Installed.Any(release => release.Channel is Channel.Image);
}

internal sealed record Release(Application Application, string Version, Channel Channel = Channel.Command);

internal enum Channel
{
    /// <summary>A package from its vendor's apt repository.</summary>
    Package,

    /// <summary>An image with the tag <c>latest</c> in a Compose project.</summary>
    Image,

    /// <summary>An update command that stops the service, downloads an archive to <c>/opt</c>, and starts the service again.</summary>
    Command,
}
