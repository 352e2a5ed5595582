using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using System.Threading.Channels;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>
/// What of each inventory is said to the server: all of it first, then guests that changed. Of what was said only a hash a guest is remembered.
/// Not for use from two places at once.
/// </summary>
internal sealed class InventoryReports(IInventories inventories)
{
    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly Channel<Vmid> workedOn = Channel.CreateUnbounded<Vmid>();
    private Dictionary<Vmid, UInt128>? said;
    private string? saidFingerprint;
    private Inventory? underWay;
    private Dictionary<Vmid, UInt128>? underWayGuests;
    private DateTimeOffset? askedAt;
    private bool forTakeDown;
    private string? outline;

    /// <summary>Whether the agent's configuration allows probes that run a command.</summary>
    public bool RunsCommands { get; init; }

    /// <summary>Whether the agent's configuration allows unsigned commands in updates.</summary>
    public bool RunsUpdateCommands { get; init; }

    /// <summary>Whether the agent's configuration says <c>watch_only: true</c>.</summary>
    public bool WatchesOnly { get; init; }

    private List<string> Capabilities
    {
        get
        {
            List<string> all = [.. Capability.All];
            all.AddRange(RunsCommands ? [Capability.ProbeCommands] : []);
            all.AddRange(RunsUpdateCommands ? [Capability.UpdateCommands] : []);
            all.AddRange(WatchesOnly ? [Capability.WatchOnly] : []);
            return all;
        }
    }

    /// <summary>The next report is whole: a new connection, or somebody asked.</summary>
    public void BeginAnew() => (said, saidFingerprint, underWay, underWayGuests) = (null, null, null, null);

    /// <summary>Somebody asks for a new look: at one guest, or at all.</summary>
    public void Take(Discover ask)
    {
        if (!ask.HostOnly)
        {
            inventories.Forget(ask.Vmid); // to find it out again means to enter containers
        }

        askedAt = ask.AskedAt ?? askedAt;
        forTakeDown |= ask.ForTakeDown;
        BeginAnew();
    }

    /// <summary>A job has ended that may have changed what runs in a container: a report follows. May be called from anywhere.</summary>
    public void NoteWork(Vmid vmid) => workedOn.Writer.TryWrite(vmid);

    /// <summary>Looks at the host and makes a report of it. Until <see cref="Taken"/> it counts as not said.</summary>
    public async Task<Inventory> Next(CancellationToken cancellationToken)
    {
        // First, since it may take a minute: what the report says beside it must not be as old.
        var takeDown = forTakeDown ? await inventories.TakeDown(cancellationToken) : null;
        outline = await inventories.Outline(cancellationToken);
        while (workedOn.Reader.TryRead(out var vmid))
        {
            inventories.NoteWork(vmid);
        }

        var began = Stopwatch.GetTimestamp();
        var (whole, places) = await inventories.Collect(cancellationToken);
        (underWay, underWayGuests) =
            Report(whole with { AnswersTakeDown = true, Protects = true, Capabilities = Capabilities, TakeDown = Completed(takeDown, whole.Guests) }, places);
        underWay = underWay with { AgeSeconds = (int)Math.Ceiling(Stopwatch.GetElapsedTime(began).TotalSeconds), AskedAt = askedAt };
        return underWay;
    }

    /// <summary>Waits until something has changed since the last look that is not to wait for the next one.</summary>
    public async Task Changed(TimeProvider clock, CancellationToken cancellationToken)
    {
        for (var now = outline; now is null || now == outline; now = await inventories.Outline(cancellationToken))
        {
            await Task.Delay(BetweenGlances, clock, cancellationToken);
        }
    }

    /// <summary>Waits until <see cref="NoteWork"/> was called since the last look, and a moment for further jobs.</summary>
    public async Task WorkEnded(TimeProvider clock, CancellationToken cancellationToken)
    {
        await workedOn.Reader.WaitToReadAsync(cancellationToken);
        await Task.Delay(AfterWork, clock, cancellationToken);
    }

    /// <summary>The server has answered; null is a server that takes all it gets.</summary>
    /// <returns>Whether a whole report is wanted at once.</returns>
    public bool Taken(InventoryAnswer? answer)
    {
        var (report, guests) = (underWay, underWayGuests);
        BeginAnew();
        forTakeDown &= answer is { NeedsWhole: true };
        if (answer is { NeedsWhole: true })
        {
            return report is { Since: not null }; // asked for more than a whole one, it has to wait
        }

        (said, saidFingerprint) = (guests, report?.Fingerprint);
        return false;
    }

    // A guest that was started while the others were asked about is not known to have a way out.
    private static TakeDownSeen? Completed(TakeDownSeen? takeDown, IReadOnlyList<GuestSeen>? guests)
    {
        if (takeDown is null || guests is null)
        {
            return null;
        }

        var known = takeDown.Guests.Select(route => route.Vmid).ToHashSet();
        var late = guests.Where(guest => guest.Status is not GuestStatus.Stopped && !known.Contains(guest.Vmid));
        return takeDown with { Guests = [.. takeDown.Guests, .. late.Select(guest => new GuestRoute(guest.Vmid, new Dictionary<NodeName, string>()) { Problem = "it was started while Proxmox VE was asked" })] };
    }

    /// <summary>What is sent of an inventory, and the hashes of all its guests (null when they could not be listed).</summary>
    private (Inventory Report, Dictionary<Vmid, UInt128>? Guests) Report(Inventory whole, IReadOnlyDictionary<Vmid, GuestPlace>? places)
    {
        // Outside Proxmox VE there are no guests whose changes could be said.
        if (whole.Guests is null || whole.ClusterId is { IsMachine: true })
        {
            return (Fitting(whole), null);
        }

        var now = new Dictionary<Vmid, UInt128>(whole.Guests.Count);
        var changed = said is null ? null : new List<GuestSeen>();
        foreach (var guest in whole.Guests)
        {
            var hash = Hash(guest);
            now[guest.Vmid] = hash;
            if (said is not null && (!said.TryGetValue(guest.Vmid, out var before) || before != hash))
            {
                changed!.Add(guest);
            }
        }

        whole = whole with { Fingerprint = FingerprintOf(now) };
        var report = Fitting(changed is null ? whole : whole with
        {
            Guests = changed,
            Since = saidFingerprint,
            Gone = Gone(now, places),
            Cluster = whole.Cluster is { } cluster ? cluster with { GuestsByNode = null } : null,
        });
        return (report, report.Guests is null ? null : now);
    }

    private List<GuestGone> Gone(Dictionary<Vmid, UInt128> now, IReadOnlyDictionary<Vmid, GuestPlace>? places)
    {
        var gone = new List<GuestGone>();
        foreach (var vmid in said!.Keys)
        {
            if (!now.ContainsKey(vmid))
            {
                NodeName? node = places is not null && places.TryGetValue(vmid, out var place) ? place.Node : null;
                gone.Add(new(vmid, node, Deleted: places is not null && node is null));
            }
        }

        gone.Sort((one, other) => one.Vmid.CompareTo(other.Vmid));
        return gone;
    }

    private UInt128 Hash(GuestSeen guest)
    {
        buffer.ResetWrittenCount();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            JsonSerializer.Serialize(writer, guest, ProtocolJson.Default.GuestSeen);
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(buffer.WrittenSpan, hash);
        return BinaryPrimitives.ReadUInt128BigEndian(hash);
    }

    /// <summary>One text for all guests together, whatever their order was.</summary>
    private static string FingerprintOf(Dictionary<Vmid, UInt128> guests)
    {
        using var all = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> row = stackalloc byte[sizeof(int) + 16];
        var order = new List<int>(guests.Count);
        foreach (var vmid in guests.Keys)
        {
            order.Add(vmid.Value);
        }

        order.Sort();
        foreach (var vmid in order)
        {
            BinaryPrimitives.WriteInt32BigEndian(row, vmid);
            BinaryPrimitives.WriteUInt128BigEndian(row[sizeof(int)..], guests[new(vmid)]);
            all.AppendData(row);
        }

        return Convert.ToHexStringLower(all.GetHashAndReset());
    }

    // The server's limit is 4 MiB. A host with thousands of guests is told of without what is longest, and says so.
    private static Inventory Fitting(Inventory report)
    {
        if (Size(report) <= LargestReport || report.Guests is null)
        {
            return report;
        }

        var less = report with
        {
            Guests = [.. report.Guests.Select(guest =>
                guest with { Disks = null, Networks = null, Peers = null, OldCode = Shortened(guest.OldCode) })],
            Problems = [.. report.Problems, "the inventory was too long to send: the guests' disks and networks are left out"],
        };
        return Size(less) <= LargestReport ? less : report with
        {
            TakeDown = null, // without its guests it says nothing
            Guests = null,
            Fingerprint = null,
            Since = null,
            Gone = null,
            Problems = [.. report.Problems, "the inventory was too long to send: the guests are left out"],
        };
    }

    private static OldCode? Shortened(OldCode? old)
    {
        if (old is null || old.Services.Count + old.Others.Count <= FewNames)
        {
            return old;
        }

        return old with
        {
            Services = [.. old.Services.Take(FewNames)],
            Others = [.. old.Others.Take(FewNames)],
            Problem = "the inventory was too long to send: only the first names are given",
        };
    }

    private static long Size(Inventory report)
    {
        using var counter = new CountingStream();
        JsonSerializer.Serialize(counter, report, ProtocolJson.Default.Inventory);
        return counter.Length;
    }

    private const long LargestReport = 3_670_016; // 3.5 MiB
    private const int FewNames = 5;
    private static readonly TimeSpan AfterWork = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BetweenGlances = TimeSpan.FromSeconds(5); // the shortest interval of metrics

    private sealed class CountingStream : Stream
    {
        private long length;

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => length;

        public override long Position { get => length; set => throw new NotSupportedException(); }

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => length += count;

        public override void Write(ReadOnlySpan<byte> buffer) => length += buffer.Length;
    }
}
