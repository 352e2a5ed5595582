using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Compliance;

namespace NannyOrleans.Api.Reports;

/// <summary>
/// Bounds the memory of reports in this process. The rows of a report are in memory until it is sent, so one report is made at a time,
/// and one large report is sent at a time. An extract, as the dashboard reads it, does not wait for a download.
/// </summary>
internal sealed class ReportTurns(TimeProvider clock) : IDisposable
{
    /// <summary>The most rows of each list of an extract.</summary>
    public const int ExtractRows = 1000;

    /// <summary>Shorter than the minute after which nannyctl and most proxies give up.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(45);

    /// <summary>A reader that is slower loses its connection, so that others get their turn.</summary>
    public static readonly TimeSpan LongestSending = TimeSpan.FromMinutes(15);

    // An extract has seven lists.
    private const int SmallRows = 7 * ExtractRows;

    private readonly SemaphoreSlim making = new(1);
    private readonly SemaphoreSlim large = new(1);

    /// <summary>Makes a report in its turn, and sends it. Without a turn in time, the answer is 503.</summary>
    /// <param name="http">The request.</param>
    /// <param name="mayBeLarge">False for an extract, and for the report of one machine.</param>
    /// <param name="make">Makes the answer, and counts the rows that it holds.</param>
    public async Task Answer(HttpContext http, bool mayBeLarge, Func<Task<(IResult Answer, int Rows)>> make)
    {
        using var timeout = new CancellationTokenSource(LongestWait, clock);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, http.RequestAborted);
        using var ofLarge = new Turn(large);
        using var ofMaking = new Turn(making);
        if ((mayBeLarge && !await ofLarge.Take(waiting.Token)) || !await ofMaking.Take(waiting.Token))
        {
            Problems.SayWhen(http.Response, TimeSpan.FromMinutes(1));
            await TypedResults.Problem(Problems.ReportsBusy()).ExecuteAsync(http);
            return;
        }

        var (answer, rows) = await make();
        ofMaking.Dispose();
        if (rows <= SmallRows)
        {
            ofLarge.Dispose();
        }

        await using var deadline = clock.CreateTimer(_ => http.Abort(), null, LongestSending, Timeout.InfiniteTimeSpan);
        await StreamedText.SendOrAbort(answer, http);
    }

    /// <summary>Counts the rows of all lists.</summary>
    public static int RowsOf(ComplianceReport report)
    {
        var findings = report.Vulnerabilities?.Open.Count + report.Vulnerabilities?.Closed.Count;
        return report.Machines.Count + report.Open.Count + report.Closed.Count + report.Installs.Count
            + report.Holds.Count + (findings ?? 0);
    }

    public void Dispose()
    {
        making.Dispose();
        large.Dispose();
    }

    private sealed class Turn(SemaphoreSlim line) : IDisposable
    {
        private bool isTaken;

        public async Task<bool> Take(CancellationToken waiting)
        {
            var taking = line.WaitAsync(waiting);
            await taking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            isTaken = taking.IsCompletedSuccessfully;
            return isTaken;
        }

        public void Dispose()
        {
            if (isTaken)
            {
                isTaken = false;
                line.Release();
            }
        }
    }
}
