using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace NannyOrleans.Bench.Patch;

/// <summary>An apt repository on the loopback address of each container. All of them share one line of a given speed.</summary>
/// <param name="directory">The repository's files.</param>
/// <param name="bitsPerSecond">The speed of the line.</param>
internal sealed class Mirror(string directory, double bitsPerSecond) : IDisposable
{
    public const int Port = 8099;

    private const int Piece = 64 * 1024;

    // Timers are late. Without this the line would be slower than it is said to be.
    private const double CatchUpSeconds = 0.05;

    private readonly List<Socket> listeners = [];
    private readonly Lock gate = new();
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private double lineFreeAt;
    private long packageBytes;

    /// <summary>The bytes of packages that it has sent so far. The lists are not counted.</summary>
    public long PackageBytes => Interlocked.Read(ref packageBytes);

    /// <summary>Makes it the only repository of containers that were just started.</summary>
    public async Task OfferTo(LabHost host, int[] ids)
    {
        var sources = $"""
            rm -f /etc/apt/sources.list.d/*
            echo "deb [trusted=yes] http://127.0.0.1:{Port}/ ./" >/etc/apt/sources.list
            echo "Acquire::http::Proxy::127.0.0.1 DIRECT;" >/etc/apt/apt.conf.d/99bench
            """;
        var pids = new List<int>();
        foreach (var id in ids)
        {
            await Shell.Run($"/usr/bin/lxc-attach -P \"$LXC\" -n {id} -- sh -ec '{sources}'", host);
            pids.Add(int.Parse(await Shell.Run($"/usr/bin/lxc-info -P \"$LXC\" -n {id} -pH", host), CultureInfo.InvariantCulture));
        }

        ListenIn(pids);
    }

    /// <summary>Listens in the networks of these processes, and in no earlier one any more.</summary>
    private void ListenIn(IEnumerable<int> pids)
    {
        Dispose();
        foreach (var pid in pids)
        {
            var listener = NetworkNamespace.SocketIn(pid);
            listeners.Add(listener);
            listener.Bind(new IPEndPoint(IPAddress.Loopback, Port));
            listener.Listen();
            _ = Accept(listener);
        }
    }

    public void Dispose()
    {
        listeners.ForEach(listener => listener.Dispose());
        listeners.Clear();
    }

    private async Task Accept(Socket listener)
    {
        try
        {
            while (true)
            {
                _ = Serve(await listener.AcceptAsync());
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The listener was closed.
        }
    }

    private async Task Serve(Socket connection)
    {
        connection.NoDelay = true;
        await using var stream = new NetworkStream(connection, ownsSocket: true);
        using var requests = new StreamReader(stream, Encoding.ASCII);
        try
        {
            while (await requests.ReadLineAsync() is { } request)
            {
                while (await requests.ReadLineAsync() is { Length: > 0 })
                {
                    // No header changes the answer.
                }

                await Answer(stream, Path.Combine(directory, Path.GetFileName(request.Split(' ')[1])));
            }
        }
        catch (IOException)
        {
            // apt has gone. Whether it got its packages is checked in the container.
        }
    }

    private async Task Answer(NetworkStream stream, string path)
    {
        if (!File.Exists(path))
        {
            await stream.WriteAsync("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
            return;
        }

        await using var file = File.OpenRead(path);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {file.Length}\r\n\r\n"));
        var piece = new byte[Piece];
        while (await file.ReadAsync(piece) is > 0 and var length)
        {
            await Task.Delay(TimeOnLine(length));
            await stream.WriteAsync(piece.AsMemory(0, length));
            if (path.EndsWith(".deb", StringComparison.Ordinal))
            {
                Interlocked.Add(ref packageBytes, length);
            }
        }
    }

    /// <summary>Puts bytes on the line behind all others, and says how long it is until they have passed it.</summary>
    private TimeSpan TimeOnLine(int bytes)
    {
        lock (gate)
        {
            var now = clock.Elapsed.TotalSeconds;
            lineFreeAt = Math.Max(lineFreeAt, now - CatchUpSeconds) + (bytes * 8 / bitsPerSecond);
            return TimeSpan.FromSeconds(Math.Max(0, lineFreeAt - now));
        }
    }
}
