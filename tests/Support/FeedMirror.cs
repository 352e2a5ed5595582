using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace NannyOrleans.Tests.Support;

/// <summary>A file of a <see cref="FeedMirror"/>.</summary>
internal sealed record MirroredFile(byte[] Bytes, DateTimeOffset ModifiedAt)
{
    /// <summary>When set, half of the file is sent, and the connection is closed when this ends.</summary>
    public Task? CutAfter { get; init; }

    /// <summary>When set, the answer is 403.</summary>
    public bool IsForbidden { get; init; }
}

/// <summary>A web server on loopback with files of advisories. As a proxy it answers with the same files, and connects nowhere.</summary>
internal sealed class FeedMirror : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);

    public FeedMirror()
    {
        listener.Start();
        _ = Task.Run(Listen);
    }

    public string Address => $"http://{listener.LocalEndpoint}";

    /// <summary>The files by their paths.</summary>
    public ConcurrentDictionary<string, MirroredFile> Files { get; } = [];

    /// <summary>Each request's path and head, with the status of its answer.</summary>
    public ConcurrentQueue<(string Path, string Head, int Status)> Requests { get; } = [];

    public int[] AnswersTo(string path) => [.. Requests.Where(request => request.Path == path).Select(request => request.Status)];

    public void Dispose() => listener.Dispose();

    private async Task Listen()
    {
        while (true)
        {
            _ = Answer(await listener.AcceptTcpClientAsync());
        }
    }

    private async Task Answer(TcpClient client)
    {
        using var connection = client;
        var stream = client.GetStream();
        using var reader = new StreamReader(stream, leaveOpen: true);
        var head = string.Empty;
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            head += $"{line}\n";
        }

        var path = new Uri(new Uri(Address), head.Split(' ')[1]).AbsolutePath;
        var file = Files.GetValueOrDefault(path);
        var tag = $"\"{Convert.ToHexString(SHA256.HashData(file?.Bytes ?? []))}\"";
        var status = head.Contains($"If-None-Match: {tag}", StringComparison.Ordinal) ? 304 : 200;
        status = file is null ? 404 : status;
        status = file is { IsForbidden: true } ? 403 : status;
        Requests.Enqueue((path, head, status));

        var body = status is 200 ? file!.Bytes : [];
        var fields = file is null ? null : $"ETag: {tag}\r\nLast-Modified: {file.ModifiedAt:R}\r\n";
        var answer = $"HTTP/1.1 {status} X\r\n{fields}Content-Length: {body.Length}\r\nConnection: close\r\n\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(answer));
        await stream.WriteAsync(body.AsMemory(0, file?.CutAfter is null ? body.Length : body.Length / 2));
        await (file?.CutAfter ?? Task.CompletedTask);
    }
}
