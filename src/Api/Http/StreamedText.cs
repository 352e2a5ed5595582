using System.Text;

namespace NannyOrleans.Api.Http;

/// <summary>A long answer that is written while it is made.</summary>
/// <param name="contentType">Its type, with the character set UTF-8.</param>
/// <param name="parts">Its text. Each part is asked for when the one before is written.</param>
/// <param name="fileName">The name under which a browser saves it; null to show it.</param>
internal sealed class StreamedText(string contentType, IEnumerable<string> parts, string? fileName = null) : IResult
{
    private const int BufferLength = 16 * 1024;

    private static readonly UTF8Encoding WithoutMark = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>Sends a result. A failure after its first byte breaks the connection, so that a part never looks whole.</summary>
    public static async Task SendOrAbort(IResult result, HttpContext http)
    {
        try
        {
            await result.ExecuteAsync(http);
        }
        catch when (http.Response.HasStarted)
        {
            // With HTTP/1.0, which some proxies speak, a connection that is only closed ends a complete answer.
            http.Abort();
            throw;
        }
    }

    public Task ExecuteAsync(HttpContext httpContext) =>
        SendOrAbort(TypedResults.Stream(body => Write(body, httpContext.RequestAborted), contentType, fileName), httpContext);

    private async Task Write(Stream body, CancellationToken cancellation)
    {
        await using var writer = new StreamWriter(body, WithoutMark, BufferLength, leaveOpen: true);
        foreach (var part in parts)
        {
            await writer.WriteAsync(part.AsMemory(), cancellation);
        }
    }
}
