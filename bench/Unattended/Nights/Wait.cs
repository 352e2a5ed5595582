using System.Diagnostics;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Polls for conditions, slowly enough not to load the server.</summary>
internal static class Wait
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(60);

    public static async Task Until(string what, Func<Task<bool>> condition, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        var problem = "";
        while (Stopwatch.GetElapsedTime(began) < Limit)
        {
            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (Exception exception) when (exception is HttpRequestException || exception.InnerException is TimeoutException)
            {
                // The server's guest is updated and rebooted like the others.
                problem = $" The last error was: {exception.Message}";
            }

            await Task.Delay(TimeSpan.FromSeconds(2), cancellationToken);
        }

        throw new TimeoutException($"Waited {Limit.TotalMinutes} minutes for {what}.{problem}");
    }
}
