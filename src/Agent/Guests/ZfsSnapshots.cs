using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// The snapshots that ZFS has of guests' volumes. Those of sanoid and its kin are in no guest's file, and each forbids the rollback to an
/// older one. Not for use from two places at once.
/// </summary>
internal sealed class ZfsSnapshots(Host host, TimeProvider clock)
{
    // A day with its time, or seconds since 1970. A person seldom writes more than the day.
    private const int DigitsOfTimeStamp = 10;

    private static readonly TimeSpan ListAllEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan WaitInRound = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (long At, string[] Names)> known = [];
    private readonly Dictionary<string, ZfsSize> sizes = [];
    private (string[] Datasets, Task<Answer> End)? asking;

    /// <summary>The sizes of VMs' volumes, as of their last listing.</summary>
    public IReadOnlyDictionary<string, ZfsSize> Sizes => sizes;

    /// <summary>Asks ZFS about all at once. A pool that hangs holds up no report: what was known stays until it answers.</summary>
    /// <param name="datasets">The volumes of all guests, which are listed once an hour.</param>
    /// <param name="withOurs">Those with a snapshot of ours, which are listed each time.</param>
    /// <param name="ofVms">Those whose sizes are asked for too.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    public async Task Look(
        IReadOnlySet<string> datasets, IReadOnlySet<string> withOurs, IReadOnlySet<string> ofVms, CancellationToken cancellationToken)
    {
        foreach (var gone in known.Keys.Except(datasets).ToArray())
        {
            known.Remove(gone);
            sizes.Remove(gone);
        }

        string[] due = [.. datasets.Where(dataset => withOurs.Contains(dataset) || IsOld(dataset))];
        var programs = new Programs(host);
        if (asking is null && due is not [] && programs.Find("zfs") is not null)
        {
            asking = (due, Ask(programs, due, [.. due.Where(ofVms.Contains)]));
        }

        if (asking is not var (asked, answer))
        {
            return;
        }

        try
        {
            Take(asked, await answer.WaitAsync(WaitInRound, cancellationToken));
        }
        catch (TimeoutException)
        {
            // A later round takes the answer.
        }
        finally
        {
            if (answer.IsCompleted)
            {
                asking = null;
            }
        }
    }

    /// <summary>Adds the obstacle of a newer snapshot on one of the guest's volumes.</summary>
    public RestorePoint WithObstacle(RestorePoint point, IEnumerable<string> datasets)
    {
        if (point.Obstacle is not null)
        {
            return point;
        }

        foreach (var dataset in datasets)
        {
            // The first newer one, so that the text stays the same when more follow.
            if (NamesOf(dataset).SkipWhile(name => name != point.Name).Skip(1).FirstOrDefault() is { } newer)
            {
                var other = PlainText.Of($"{dataset}@{newer}", 300);
                return point with { Obstacle = $"ZFS rolls back to the newest snapshot only, and {other} is newer" };
            }
        }

        return point;
    }

    /// <summary>Sentences for the page of a guest of which another tool makes snapshots; null for other guests.</summary>
    public string? Warning(GuestSnapshots file, IEnumerable<string> datasets)
    {
        var shared = datasets.FirstOrDefault(dataset => NamesOf(dataset).Any(name => IsOfAnotherTool(name, file)));
        if (shared is null)
        {
            return null;
        }

        return $"Another tool makes ZFS snapshots of {PlainText.Of(shared, 200)}. "
            + "After its next one, the guest can't be rolled back to the snapshot of an update. "
            + "Use backups, or exclude this volume in that tool.";
    }

    private static async Task<Answer> Ask(Programs programs, string[] datasets, string[] ofVms)
    {
        var snapshots = await programs.RunApart("zfs", ZfsList.Arguments(datasets), Limit, 16 << 20, CancellationToken.None, "zfs list");
        return new(snapshots, await ZfsSize.Ask(programs, ofVms, CancellationToken.None));
    }

    // A tool that asks Proxmox VE for its snapshots, such as cv4pve-autosnap, has them in the guest's file as a person has.
    private static bool IsOfAnotherTool(string name, GuestSnapshots file) =>
        ZfsList.IsSomebodys(name) && RestorePoint.UpdateOf(name) is null && (!file.Lists(name) || HasTimeStamp(name));

    private static bool HasTimeStamp(string name) =>
        name.Count(char.IsAsciiDigit) >= DigitsOfTimeStamp && !name.StartsWith(CopyMark.SnapshotPrefix, StringComparison.Ordinal);

    // With exit code 1 some dataset is gone, and the others are listed.
    private void Take(string[] asked, Answer answer)
    {
        var end = answer.Snapshots;
        foreach (var (dataset, size) in answer.Sizes)
        {
            sizes[dataset] = size;
        }

        if (end.ExitCode is not 0 && end.Output is "")
        {
            return;
        }

        var names = ZfsList.Snapshots(end);
        foreach (var dataset in asked)
        {
            known[dataset] = (clock.GetTimestamp(), [.. names[dataset]]);
        }
    }

    private bool IsOld(string dataset) => !known.TryGetValue(dataset, out var listed) || clock.GetElapsedTime(listed.At) > ListAllEvery;

    private string[] NamesOf(string dataset) => known.GetValueOrDefault(dataset).Names ?? [];

    private sealed record Answer(ProgramEnd Snapshots, IReadOnlyDictionary<string, ZfsSize> Sizes);
}
