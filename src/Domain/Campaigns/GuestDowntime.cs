using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>How a guest is disturbed when its node restarts.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<DowntimeKind>))]
public enum DowntimeKind
{
    /// <summary>It is not decided yet what becomes of it.</summary>
    [JsonStringEnumMemberName("unknown")]
    Unknown,

    /// <summary>It is down until its node is back.</summary>
    [JsonStringEnumMemberName("whole-restart")]
    WholeReboot,

    /// <summary>It is stopped, moved and started on its way out, and again on its way home.</summary>
    [JsonStringEnumMemberName("moved-twice")]
    MovedTwice,

    /// <summary>It is stopped, moved and started, and stays there.</summary>
    [JsonStringEnumMemberName("moved-once")]
    MovedOnce,

    /// <summary>It moves while it runs.</summary>
    [JsonStringEnumMemberName("none")]
    None,
}

/// <summary>How long a guest is down if its node restarts.</summary>
/// <param name="Vmid">The guest.</param>
/// <param name="Type">CT or VM.</param>
/// <param name="Name">Its name.</param>
/// <param name="Kind">How it is disturbed.</param>
/// <param name="Seconds">The downtime in all, by a rule of thumb; null when it is not known.</param>
/// <param name="Text">Both for a person.</param>
public sealed record GuestDowntime(Vmid Vmid, GuestType Type, string Name, DowntimeKind Kind, int? Seconds, string Text)
{
    /// <summary>Minutes that a container is taken to be down for one move, beside the copying of its disks.</summary>
    public const int MoveMinutes = 1;

    /// <summary>Minutes that a node is taken to need for its restart.</summary>
    public const int RebootMinutes = 5;

    /// <summary>The downtime of a guest.</summary>
    /// <param name="move">What becomes of it.</param>
    /// <param name="comesBack">False when HA leaves it where it has moved it.</param>
    /// <param name="isDecided">False while a condition for its move does not hold.</param>
    /// <param name="copy">What its move copies; null when that is not known.</param>
    public static GuestDowntime Of(GuestMove move, bool comesBack, bool isDecided, MoveCopy? copy)
    {
        if (!isDecided)
        {
            return Is(DowntimeKind.Unknown, null, $"Downtime not known. {move.Reason}");
        }

        if (move.Way is GuestWay.ShutDown or GuestWay.Leave)
        {
            return Is(DowntimeKind.WholeReboot, RebootMinutes, $"Down for the whole reboot, about {RebootMinutes} min.");
        }

        if (move.Type is GuestType.Qemu)
        {
            return Is(DowntimeKind.None, 0, "Live migration, no downtime.");
        }

        var each = MoveMinutes + (copy?.Minutes ?? 0);
        if (!comesBack)
        {
            return Is(DowntimeKind.MovedOnce, each, $"Stopped and migrated once, about {each} min{Copying(copy)}.");
        }

        return Is(DowntimeKind.MovedTwice, 2 * each, $"Stopped and migrated twice, about {each} min each time{Copying(copy)}.");

        GuestDowntime Is(DowntimeKind kind, int? minutes, string text)
        {
            var removal = move.RemovesSnapshots ? " Its snapshots are removed first." : string.Empty;
            return new(move.Vmid, move.Type, move.Name, kind, minutes * 60, text + removal);
        }
    }

    /// <summary>The same with a warning if its disks can't be copied in the time that a host has to be emptied.</summary>
    internal GuestDowntime Within(int drainSeconds, MoveCopy? copy)
    {
        if (Kind is DowntimeKind.Unknown or DowntimeKind.WholeReboot || copy is null || copy.Minutes * 60 <= drainSeconds)
        {
            return this;
        }

        return this with { Text = $"{Text} Copying its disks may take {copy.Minutes} min. Raise drain_seconds, which is {drainSeconds}." };
    }

    /// <summary>The same when a person upgrades its node, which may take any time.</summary>
    public GuestDowntime WhilePersonWorks() =>
        Kind is DowntimeKind.WholeReboot ? this with { Seconds = null, Text = "Down while you work on its host." } : this;

    /// <summary>Sums up the guests of one node, such as "4 containers go down twice."; null guests are not known.</summary>
    public static string Summary(IReadOnlyList<GuestDowntime>? guests)
    {
        if (guests is null)
        {
            return "The downtime is not known: the node has not listed its guests.";
        }

        if (guests.Count is 0)
        {
            return "No guest runs there.";
        }

        var sentences = guests.GroupBy(guest => guest.Kind).OrderBy(alike => alike.Key).Select(
            alike => alike.Key is DowntimeKind.WholeReboot && alike.First().Seconds is null
                ? $"{Wording.Count(alike.Count(), "guest is", "guests are")} down while you work on the node."
                : Sentence(alike.Key, alike.Count()) + NameIfFew(alike));
        return string.Join(' ', sentences);
    }

    private static string Copying(MoveCopy? copy)
    {
        if (copy is null)
        {
            return " (longer if disks are copied)";
        }

        if (copy.Bytes is 0)
        {
            return copy.IsToReplica ? " (it goes to its replica)" : string.Empty;
        }

        var bytes = Wording.Bytes(copy.Bytes);
        return $" (up to {bytes} are copied, at an assumed {MoveCopy.MebibytesPerSecond} MiB/s)";
    }

    private static string? NameIfFew(IGrouping<DowntimeKind, GuestDowntime> guests)
    {
        const int MostNamed = 3;
        var names = guests.Select(guest => PrintableText.Line(guest.Name ?? $"{guest.Vmid}", 64));
        return guests.Key is DowntimeKind.WholeReboot && guests.Count() <= MostNamed ? $": {string.Join(", ", names)}." : ".";
    }

    private static string Sentence(DowntimeKind kind, int count) => (kind, count) switch
    {
        (DowntimeKind.WholeReboot, 1) => $"1 guest is down for about {RebootMinutes} minutes",
        (DowntimeKind.WholeReboot, _) => $"{count} guests are down for about {RebootMinutes} minutes",
        (DowntimeKind.MovedTwice, 1) => "1 container goes down twice",
        (DowntimeKind.MovedTwice, _) => $"{count} containers go down twice",
        (DowntimeKind.MovedOnce, 1) => "1 container goes down once",
        (DowntimeKind.MovedOnce, _) => $"{count} containers go down once",
        (DowntimeKind.None, 1) => "1 VM keeps running",
        (DowntimeKind.None, _) => $"{count} VMs keep running",
        _ => $"The downtime of {Wording.Count(count, "guest")} is not known",
    };
}
