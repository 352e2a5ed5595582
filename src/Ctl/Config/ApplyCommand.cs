using System.CommandLine;
using System.CommandLine.Completions;
using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Config;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Config;

/// <summary><c>nannyctl apply -f FILE</c>. The server judges the file; this reads it, and puts the lines to what the server says.</summary>
internal static class ApplyCommand
{
    private const string StandardInput = "-";

    private static readonly Option<string?> FileName = new("--file", "-f")
    {
        Description = "The YAML file, as nannyctl export writes it; - for standard input.",
        HelpName = "FILE",
        CompletionSources = { Files },
    };

    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Check the file and show the difference. Change nothing.",
        Arity = ArgumentArity.Zero,
    };

    private static readonly Option<bool> Prune = new("--prune")
    {
        Description = "Also remove the settings that are not in the file. Shows them and asks first.",
        Arity = ArgumentArity.Zero,
    };

    public static Command Build()
    {
        var command = new Command(
            "apply",
            "Make the settings as a YAML file says. Secrets come from the environment, as ${NAME}. A wrong file changes nothing. "
            + "Exit code 3: only a part was stored; apply the file again. To install updates, use nannyctl install.")
        {
            FileName, DryRun, Prune, Consent.Yes,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, server => Run(parsed, server, cancellation)));
        return command;
    }

    private static async Task<int> Run(ParseResult parsed, NannyServer server, CancellationToken cancellation)
    {
        var path = parsed.GetValue(FileName)
            ?? throw CtlFailure.Usage("Name the file: nannyctl apply -f FILE. To install updates, use nannyctl install.");
        var name = path is StandardInput ? "(standard input)" : path;
        var file = YamlFile.Read(await ReadBytes(path, cancellation));
        if (file.Document is null)
        {
            return Refuse(name, file, file.Problems);
        }

        var warnings = file.Warnings.Concat(Secrets.Unread(file)).ToList();
        List<Remark> problems = [.. file.Problems, .. Secrets.Fill(file, Environment.GetEnvironmentVariable)];
        var request = Body.Of(new ConfigRequest { Prune = parsed.GetValue(Prune) });
        request[body => body.Document] = file.Document.DeepClone();
        var plan = (await ExportCommand.OfNewServer(server.Post<ConfigPlan>("api/config/plan", request, cancellation))).Value;
        var explained = problems.Select(problem => problem.Path).ToHashSet();
        var others = plan.Problems.Where(problem => !explained.Contains(problem.Path));
        problems.AddRange(others.Select(problem => file.At(problem.Path, problem.Message)));
        if (problems.Count > 0)
        {
            return Refuse(name, file, problems);
        }

        Say(Console.Out, PlanText.Difference(plan));
        warnings.AddRange(plan.Warnings.Select(warning => file.At(warning.Path, warning.Message)));
        var byLine = warnings.OrderBy(warning => warning.Line);
        Say(Console.Error, byLine.Select(warning => PlanText.Line(name, file.Document, warning, "warning: ")));
        if (plan.Changes.Count is 0)
        {
            Console.WriteLine("Nothing to change.");
            return ExitCodes.Done;
        }

        if (parsed.GetValue(DryRun))
        {
            Console.WriteLine($"{PlanText.Sum(plan, "to add", "to change", "to remove")}. Nothing was changed (--dry-run).");
            return ExitCodes.Done;
        }

        var question = $"Apply this, and remove {Wording.Count(plan.Removals.Count, "setting")}?";
        if (plan.Removals.Count > 0 && !Consent.IsGiven(parsed, question))
        {
            return ExitCodes.Failed;
        }

        request[body => body.Removals] = Body.List(plan.Removals);
        return await Store(server, request, plan, cancellation);
    }

    // The server writes for some seconds at a time. Each call plans again, and so goes on where the last one has ended.
    private static async Task<int> Store(NannyServer server, JsonObject request, ConfigPlan shown, CancellationToken cancellation)
    {
        var done = 0;
        var left = int.MaxValue;
        try
        {
            while (true)
            {
                var applied = (await server.Post<ConfigPlan>("api/config/apply", request, cancellation)).Value;
                done += applied.Done;
                if (applied.Stopped is not null || applied.Changes.Count >= left)
                {
                    throw new CtlFailure(applied.Stopped?.Message ?? "Somebody else changes the same settings just now.");
                }

                if (applied.Done == applied.Changes.Count)
                {
                    Console.WriteLine($"{PlanText.Sum(shown, "added", "changed", "removed")}.");
                    return ExitCodes.Done;
                }

                left = applied.Changes.Count;
                Console.Error.WriteLine($"{done} of {shown.Changes.Count} changes are stored.");
            }
        }
        catch (CtlFailure failure) when (done > 0 || failure.IsAway)
        {
            var stored = failure.IsAway ? "Some changes may be stored." : $"{done} of {shown.Changes.Count} changes are stored.";
            Say(Console.Error, [.. failure.Message.Split('\n'), $"{stored} Apply the file again to finish."]);
            return ExitCodes.NotAll;
        }
    }

    private static int Refuse(string name, YamlFile file, IReadOnlyList<Remark> problems)
    {
        Say(Console.Error, problems.OrderBy(problem => problem.Line).Select(problem => PlanText.Line(name, file.Document, problem)));
        Console.Error.WriteLine($"{Wording.Count(problems.Count, "error")}. Nothing was changed.");
        return ExitCodes.Failed;
    }

    private static void Say(TextWriter writer, IEnumerable<string> lines) =>
        writer.Write(string.Concat(lines.Select(line => $"{Safe.Line(line)}\n")));

    /// <summary>Reads one byte more than a file may have at most, so that an endless input ends.</summary>
    private static async Task<byte[]> ReadBytes(string path, CancellationToken cancellation)
    {
        try
        {
            await using var input = path is StandardInput ? Console.OpenStandardInput() : File.OpenRead(path);
            var bytes = new byte[YamlFile.MostBytes + 1];
            var length = await input.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation);
            return bytes[..length];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var cause = failure switch
            {
                _ when Directory.Exists(path) => "This is a directory. Name one file.",
                FileNotFoundException or DirectoryNotFoundException or ArgumentException => "There is no such file.",
                UnauthorizedAccessException => "You may not read this file.",
                _ => failure.Message,
            };
            throw CtlFailure.Usage($"{path}: {cause}");
        }
    }

    private static IEnumerable<string> Files(CompletionContext context)
    {
        var folder = context.WordToComplete[..(context.WordToComplete.LastIndexOf('/') + 1)];
        var directory = new DirectoryInfo(folder.Length is 0 ? "." : folder);
        if (!directory.Exists)
        {
            return [];
        }

        return directory.EnumerateFileSystemInfos("*", new EnumerationOptions())
            .Where(found => found is DirectoryInfo || found.Extension is ".yaml" or ".yml")
            .Select(found => $"{folder}{found.Name}{(found is DirectoryInfo ? "/" : string.Empty)}");
    }
}
