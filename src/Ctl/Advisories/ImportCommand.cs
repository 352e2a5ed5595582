using System.CommandLine;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Advisories;

/// <summary><c>nannyctl advisories import</c>.</summary>
internal static class ImportCommand
{
    private const string StandardInput = "-";

    private static readonly string[] Endings = [".json", ".gz", ".xz", ".zip", ".tar", ".tgz", ".txz"];

    public static Command Build()
    {
        var names = new Argument<string[]>("FILE")
        {
            Description = "A file as its publisher has it, a folder with such files, or - for standard input.",
            Arity = ArgumentArity.OneOrMore,
        };
        var date = new TimeOption("--date", "When the files were downloaded, if their modification time does not say it", MomentRole.Past);
        var force = new Option<bool>("--force") { Description = "Also take a file that is older or much smaller than the stored one." };
        var command = new Command("import", "Give the server files of advisories, for a server without internet.")
        {
            names, date, force, TimeOption.Zone(),
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            string[] files = [.. parsed.GetRequiredValue(names).SelectMany(FilesOf).Distinct()];
            var imported = 0;
            foreach (var file in files)
            {
                try
                {
                    Console.WriteLine(Safe.Line(await Import(server, file, date.ForServer(parsed), parsed.GetValue(force), cancellation)));
                    imported++;
                }
                catch (CtlFailure failure) when (failure is { IsAway: false, Fields: null })
                {
                    await Console.Error.WriteLineAsync(Safe.Line($"{Shown(file)}: {failure.Message}"));
                }
            }

            return ExitCodes.Of(imported, files.Length);
        }));
        return command;
    }

    private static string Shown(string file) => file is StandardInput ? "standard input" : file;

    private static string[] FilesOf(string name)
    {
        if (name is StandardInput)
        {
            return Console.IsInputRedirected ? [name] : throw CtlFailure.Usage("- reads standard input, but nothing is piped into it.");
        }

        if (File.Exists(name))
        {
            return [name];
        }

        if (name.Contains("://", StringComparison.Ordinal))
        {
            throw CtlFailure.Usage("FILE is an address. Download the file first, or run nannyctl advisories enable. Nothing was imported.");
        }

        if (!Directory.Exists(name))
        {
            var kind = name.StartsWith('-') ? "option" : "file or folder";
            throw CtlFailure.Usage($"There is no {kind} '{name}'. Nothing was imported.");
        }

        // Hidden files are left out. Debian's address ends with "json", so its file may have just that name.
        string[] files;
        try
        {
            var search = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 4, IgnoreInaccessible = false };
            files = [.. Directory.EnumerateFiles(name, "*", search).Where(IsFeedName).Order(StringComparer.Ordinal)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CtlFailure($"The folder {name} can't be read: {failure.Message}", failure);
        }

        if (files is [])
        {
            throw CtlFailure.Usage($"The folder {name} has no file that ends with {string.Join(", ", Endings)}.");
        }

        return files;
    }

    private static bool IsFeedName(string file) =>
        Path.GetFileName(file) is "json" || Endings.Any(ending => file.EndsWith(ending, StringComparison.OrdinalIgnoreCase));

    private static async Task<string> Import(NannyServer server, string file, string? date, bool force, CancellationToken cancellation)
    {
        await using var source = Open(file);
        DateTimeOffset? modifiedAt = source is FileStream { CanSeek: true } onDisk ? File.GetLastWriteTimeUtc(onDisk.SafeFileHandle) : null;
        var path = NannyServer.Address(
            $"{AdvisoryCommands.Path}/import",
            ("date", date), ("modified_at", modifiedAt is { } at ? Times.ForServer(at) : null), ("force", force ? "true" : null));
        using var upload = new Upload(source, Shown(file));
        var feed = (await server.Upload<FeedStatus>(path, upload, cancellation)).Value;
        var dataAt = Times.Exact(feed.DataAt!.Value, TimeForm.Minute);
        var entries = Wording.Count(feed.Entries!.Value, "entry", "entries");
        return $"{Shown(file)}: the feed {feed.Name} now has {entries}, with data from {dataAt}.";
    }

    private static Stream Open(string file)
    {
        try
        {
            return file is StandardInput ? Console.OpenStandardInput() : File.OpenRead(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CtlFailure($"It can't be read: {failure.Message}", failure);
        }
    }
}
