using System.Diagnostics;

namespace NannyOrleans.Bench.Unattended;

/// <summary>A program that has ended.</summary>
internal sealed record Command(int ExitCode, string Output, string Errors)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);

    /// <summary>Runs a program, whatever it ends with.</summary>
    public static async Task<Command> Try(IReadOnlyList<string> words)
    {
        var start = new ProcessStartInfo(words[0], words.Skip(1))
        {
            WorkingDirectory = "/",
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        await Task.WhenAll(output, errors, process.WaitForExitAsync()).WaitAsync(Limit);
        return new(process.ExitCode, await output, await errors);
    }

    /// <summary>Runs a program that must succeed, and gives its output.</summary>
    public static async Task<string> Run(params IReadOnlyList<string> words)
    {
        var ended = await Try(words);
        if (ended.ExitCode is not 0)
        {
            var line = string.Join(' ', words.Where(word => !word.Contains('\n', StringComparison.Ordinal)));
            throw new InvalidOperationException($"{line} ended with {ended.ExitCode}:\n{ended.Output}{ended.Errors}");
        }

        return ended.Output;
    }

    /// <summary>The words that run a script of the folder Guests with arguments.</summary>
    public static string[] Script(string name, params string[] arguments) =>
        ["/bin/sh", "-c", File.ReadAllText($"{AppContext.BaseDirectory}/Guests/{name}.sh"), name, .. arguments];
}
