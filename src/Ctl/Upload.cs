using System.Diagnostics;
using System.Globalization;
using System.Net;

namespace NannyOrleans.Ctl;

/// <summary>A file of any size as the body of a request. A terminal sees how much of it is sent.</summary>
internal sealed class Upload : HttpContent
{
    private const int Mebibyte = 1 << 20;
    private static readonly TimeSpan ShowEvery = TimeSpan.FromMilliseconds(250);

    private readonly Stream source;
    private readonly string name;
    private bool isShown;

    /// <param name="source">The file. It is not closed.</param>
    /// <param name="name">What a person calls it.</param>
    public Upload(Stream source, string name)
    {
        this.source = source;
        this.name = Safe.Line(Path.GetFileName(name));
        Headers.ContentType = new("application/octet-stream");
    }

    /// <summary>Called whenever the server has taken more.</summary>
    public Action? OnProgress { get; set; }

    /// <summary>Takes the progress off the terminal.</summary>
    public void ClearProgress()
    {
        if (isShown)
        {
            Console.Error.Write("\r\e[K");
            isShown = false;
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = source.CanSeek ? source.Length : 0;
        return source.CanSeek;
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        // A redirect sends it again.
        if (source.CanSeek)
        {
            source.Position = 0;
        }

        var buffer = new byte[64 << 10];
        var sinceShown = Stopwatch.StartNew();
        long sent = 0;
        int count;
        while ((count = await source.ReadAsync(buffer, cancellationToken).AsTask().WaitAsync(cancellationToken)) > 0)
        {
            await stream.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            sent += count;
            OnProgress?.Invoke();
            if (sinceShown.Elapsed >= ShowEvery)
            {
                var whole = source.CanSeek ? string.Create(CultureInfo.InvariantCulture, $" of {source.Length / Mebibyte}") : null;
                Show(string.Create(CultureInfo.InvariantCulture, $"{sent / Mebibyte}{whole} MiB sent"));
                sinceShown.Restart();
            }
        }

        Show("the server reads the rest…");
    }

    private void Show(string state)
    {
        if (!Console.IsErrorRedirected)
        {
            Console.Error.Write($"\r{(name.Length > 40 ? name[..40] : name)}: {state}\e[K");
            isShown = true;
        }
    }
}
