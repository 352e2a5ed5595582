namespace NannyOrleans.Bench.Unattended.World;

/// <summary>A client of the web server. Each request that succeeds adds a database row, and returns the number of rows.</summary>
internal sealed class Visitor(Homelab homelab)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private int rows;
    private int acknowledged;
    private int lost;

    /// <summary>Keeps writing until the work has ended.</summary>
    public async Task WriteDuring(Task work)
    {
        while (!work.IsCompleted)
        {
            NoteAnswer((await homelab.Use(Machine.Web)).Output.Trim());
            await work.WaitAsync(Interval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await work;
    }

    public void NoteAnswer(string answer)
    {
        if (answer.Split(' ') is ["rows", var text] && int.TryParse(text, out var count))
        {
            acknowledged++;
            lost += Math.Max(0, rows + 1 - count);
            rows = count;
        }
    }

    /// <summary>Returns the writes since the last call.</summary>
    public (int Acknowledged, int Lost) TakeCounts()
    {
        var counts = (acknowledged, lost);
        acknowledged = 0;
        lost = 0;
        return counts;
    }
}
