using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Sources;

/// <summary>Decides whether a machine's updates can be downloaded before their installation.</summary>
public static class DownloadRequests
{
    /// <summary>The refusal of a download that this machine or source can't have.</summary>
    public const string Unsupported = "download-unsupported";

    /// <summary>True for the sources whose scripts can download without installing.</summary>
    public static bool IsFor(string source) => UpdateSourceKind.Of(source).CanDownload;

    /// <summary>Says what is wrong with a download on any machine; null when nothing is.</summary>
    public static string? Problem(PatchMode? mode, IReadOnlyList<string> sources, bool startsStopped, bool rehearses)
    {
        if (mode is PatchMode.Apply)
        {
            return "A download installs nothing. Use mode dry-run, or remove this option.";
        }

        if (sources.FirstOrDefault(source => !IsFor(source)) is { } other)
        {
            var possible = UpdateSourceList.Names(kind => kind.CanDownload, "or");
            return $"Updates of the source {other} can't be downloaded beforehand. Use {possible}.";
        }

        if (rehearses)
        {
            return "A rehearsal downloads its updates itself. Remove download or rehearse.";
        }

        return startsStopped ? "A download is for running machines. Remove start_stopped." : null;
    }

    /// <summary>Says why a machine can't have the download of an order; null when it can, and for any other order.</summary>
    /// <param name="order">The order.</param>
    /// <param name="machine">The machine.</param>
    /// <param name="route">The way to it.</param>
    /// <param name="script">The script that would run.</param>
    public static Refusal? Refused(PatchOrder order, Target machine, PatchRoute route, ScriptReference script)
    {
        if (order.Work is not WorkKind.Download)
        {
            return null;
        }

        if (Problem(order.Mode, order.SourceNames(), order.StartStopped, rehearses: false) is { } problem)
        {
            return new(Unsupported, problem);
        }

        if (machine.Guest is { Status: GuestStatus.Stopped or GuestStatus.Paused } stopped)
        {
            var code = stopped.Type is GuestType.Lxc ? JobCode.ContainerNotRunning : JobCode.VmNotRunning;
            return new(code, $"{route.Name} is not running. A download is for running machines.");
        }

        if (script.Signer is not ScriptSigner.Catalogue)
        {
            return new(Unsupported, $"{route.Name} is updated by a custom script, which can't download beforehand.");
        }

        if (order.Source is SourceName.Packages && route.Family is PlatformFamily.Alpine)
        {
            return new(Unsupported, $"{route.Name} uses apk. Its packages are downloaded during the installation.");
        }

        return null;
    }

    /// <summary>Has an installation of packages download before its snapshot or backup, where its agent and script can.</summary>
    /// <param name="entry">Any patch, with its protection.</param>
    /// <param name="machine">Its machine.</param>
    public static OutboxEntry WithDownloadFirst(OutboxEntry entry, Target machine)
    {
        // Hosts, and machines in no known VM, have no snapshot.
        var isOfGuest = entry.Job.Target is not null || entry.Vm is not null;
        if (!isOfGuest || entry.Job is not PatchJob { Script.Signer: ScriptSigner.Catalogue } job)
        {
            return entry;
        }

        // apk keeps no download for its installation.
        var installsPackages = entry.Operation is { Mode: PatchMode.Apply, Source: SourceName.Packages, Family: not PlatformFamily.Alpine };
        if (!installsPackages || job.Protection?.Policy.Saves() is not true || machine.Node.Means is not { Downloads: true })
        {
            return entry;
        }

        return entry with { Job = job with { DownloadsFirst = true } };
    }
}
