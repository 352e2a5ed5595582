using System.Text.Json;
using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol;

namespace NannyOrleans.Agent.Session;

/// <summary>Keeps the server's latest <see cref="DataMark"/>, which outlives a rollback of the server.</summary>
/// <param name="host">This host.</param>
/// <param name="onRewind">Is called when the server has found that its data went back.</param>
/// <param name="logger">Is told when the file can't be used.</param>
internal sealed partial class DataMarkFile(Host host, Action onRewind, ILogger logger)
{
    private readonly string path = Path.Combine(host.State, "data-mark.json");

    /// <summary>The value for <see cref="DataMark.Header"/>.</summary>
    public string Header => Latest?.Value ?? DataMark.None;

    private DataMark? Latest
    {
        get => field ??= Read();
        set;
    }

    /// <summary>Takes a new mark. If the disk refuses it, it is kept in memory.</summary>
    public void Keep(DataMark mark)
    {
        if (!mark.IsSound() || mark == Latest)
        {
            return;
        }

        var isRewound = mark.RewoundAt is not null && mark.RewoundAt != Latest?.RewoundAt;
        Latest = mark;
        try
        {
            // First, so that a crash in between repeats it.
            if (isRewound)
            {
                onRewind();
            }

            DurableFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(mark, ProtocolJson.Default.DataMark));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogUnusable(path, e.Message);
        }
    }

    private DataMark? Read()
    {
        try
        {
            var mark = File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), ProtocolJson.Default.DataMark) : null;
            return mark?.IsSound() is true ? mark : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            LogUnusable(path, e.Message);
            return null;
        }
    }

    [LoggerMessage(1121, LogLevel.Warning, "{Path} can't be used, so a rollback of the server may go unnoticed: {Reason}",
        EventName = "DataMarkUnusable")]
    private partial void LogUnusable(string path, string reason);
}
