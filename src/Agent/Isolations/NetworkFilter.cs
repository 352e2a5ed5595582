using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Isolations;

/// <summary>
/// An nftables table that belongs to one <c>nft</c> process. Nobody else can change or flush it, and the kernel removes it when that
/// process exits, which it does at its time limit or when the agent's end of its input closes.
/// </summary>
internal sealed partial class NetworkFilter : IAsyncDisposable
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(20);

    private readonly Process owner;
    private readonly Task<string> errors;
    private readonly string table;
    private readonly Lock gate = new();
    private bool isLifted;

    private NetworkFilter(Process owner, string table)
    {
        this.owner = owner;
        this.table = table;
        errors = owner.StandardError.ReadToEndAsync();
    }

    /// <summary>Installs the table, and returns once the kernel has it.</summary>
    /// <param name="host">Finds the programs.</param>
    /// <param name="rules">The table's sets and chains, on one line.</param>
    /// <param name="network">The namespace that gets the table.</param>
    /// <param name="limit">When the table is removed at the latest.</param>
    /// <exception cref="StepException">The table was not installed.</exception>
    public static async Task<NetworkFilter> Install(Host host, string rules, ContainerNetwork network, TimeSpan limit)
    {
        // A guest can't prepare a table of this name.
        var name = $"nannyorleans_{Guid.NewGuid():N}"[..24];
        var filter = new NetworkFilter(StartOwner(host, name, network, limit), $"inet {name}");
        if (await filter.Run($"add table {filter.table} {{ flags owner; {rules} }}\n") is not null)
        {
            return filter;
        }

        await filter.DisposeAsync();
        var firstError = (await filter.errors).Split('\n')[0];
        throw new StepException(PlainText.Of(firstError is "" ? "nft does not answer" : firstError, 200));
    }

    /// <summary>True while the table is in place. It has then been in place all the time, because nothing installs it again.</summary>
    public async Task<bool> IsIntact() => await Run(string.Empty) is not null;

    /// <summary>Lists the new connections that it has refused, as <c>ADDRESS:PORT</c>; null once the table is gone.</summary>
    public async Task<string[]?> ListBlocked()
    {
        if (await Run(string.Empty) is not { } listing)
        {
            return null;
        }

        var sets = string.Concat(BlockedSet().Matches(listing).Select(set => set.Value));
        var elements = Element().Matches(sets).Select(element => $"[{element.Groups[1].Value}]:{element.Groups[2].Value}");
        return [.. elements.Select(ParseConnection).OfType<string>()];
    }

    /// <summary>Removes the table without waiting for that. Idempotent.</summary>
    public void Lift()
    {
        lock (gate)
        {
            isLifted = true;
            try
            {
                owner.StandardInput.Close();
            }
            catch (IOException)
            {
                // It has exited already.
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        Lift();
        using var limit = new CancellationTokenSource(AnswerLimit);
        try
        {
            await owner.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            owner.Kill(entireProcessTree: true);
        }

        await errors;
        owner.Dispose();
    }

    // The agent's own unit may not change a network, so where systemd runs, nft gets a unit of its own. Without a home it writes no
    // history.
    private static Process StartOwner(Host host, string name, ContainerNetwork network, TimeSpan limit)
    {
        string[] enter = ["nsenter", $"--net={network.Path}"];
        IReadOnlyList<string> command =
            ["env", "HOME=/nonexistent", "timeout", "-s", "KILL", $"{(int)limit.TotalSeconds}", .. enter, "nft", "-i"];
        if (TransientUnit.Possible(host))
        {
            var unit = new TransientUnit($"nannyagent-{name}", "Isolation of a guest by nannyagent");
            command = ["systemd-run", .. unit.Awaited(host, limit + AnswerLimit, command)];
        }

        var start = new ProcessStartInfo(new Programs(host).Find(command[0]) ?? command[0], command.Skip(1))
        {
            WorkingDirectory = "/",
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        foreach (var (variable, value) in host.Environment)
        {
            start.Environment[variable] = value;
        }

        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception failure)
        {
            throw new StepException($"{command[0]}: {failure.Message}");
        }
    }

    private static string? ParseConnection(string text)
    {
        var plain = text.Contains('.') ? text.Replace("[", "", StringComparison.Ordinal).Replace("]", "", StringComparison.Ordinal) : text;
        return IPEndPoint.TryParse(plain, out var connection) ? $"{connection}" : null;
    }

    [GeneratedRegex(@"set blocked[46] \{[^}]*\}")]
    private static partial Regex BlockedSet();

    [GeneratedRegex(@"([0-9a-f.:]+) \. ([0-9]+)")]
    private static partial Regex Element();

    // Runs commands and returns the table's listing; null when there is no table. nft goes on after an error, so a last command marks the
    // end.
    private async Task<string?> Run(string commands)
    {
        using var limit = new CancellationTokenSource(AnswerLimit);
        try
        {
            lock (gate)
            {
                if (isLifted)
                {
                    return null;
                }

                owner.StandardInput.Write($"{commands}list table {table}\ndescribe tcp dport\n");
            }

            var listing = new StringBuilder();
            while (await owner.StandardOutput.ReadLineAsync(limit.Token) is { } line)
            {
                if (line.StartsWith("payload expression", StringComparison.Ordinal))
                {
                    var text = listing.ToString();
                    return text.Contains("\n}\n", StringComparison.Ordinal) ? text : null;
                }

                listing.Append(line).Append('\n');
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            Lift();
        }

        return null;
    }
}
