namespace NannyOrleans.Chaos.Tests;

/// <summary>The figures of a run, as <c>./nanny bench</c> reads them, after lines that say what happened and name each fault.</summary>
internal sealed class Scoreboard
{
    private readonly List<string> lines = [];
    private readonly List<string> figures = [];

    public bool IsMet { get; private set; } = true;

    public void Say(string line) => lines.Add(line);

    /// <summary>Notes a figure that must be 0.</summary>
    public void None(string name, string unit, IEnumerable<string> faults)
    {
        string[] all = [.. faults];
        lines.AddRange(all.Take(20).Select(fault => $"{name}: {fault}"));
        Add($"{name} {all.Length} {unit} target = 0", all.Length is 0);
    }

    /// <summary>Notes how often a kind of work has happened. Without any, its zeros would say nothing.</summary>
    public void Some(string name, string unit, int count) => Add($"{name} {count} {unit} target > 0", count > 0);

    public override string ToString() => string.Join('\n', [.. lines, .. figures]) + "\n";

    private void Add(string figure, bool isMet)
    {
        figures.Add($"figure chaos-{figure} {(isMet ? "met" : "missed")}");
        IsMet &= isMet;
    }
}
