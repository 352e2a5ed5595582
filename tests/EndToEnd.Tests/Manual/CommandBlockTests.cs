using System.Text.RegularExpressions;

namespace NannyOrleans.EndToEnd.Tests.Manual;

/// <summary>The commands of the first hour and of the job pages, as a reader types them: page by page, from top to bottom.</summary>
public sealed partial class CommandBlockTests
{
    private const string Begins = "== the block at line ";
    private const string End = "== the end of the page";

    // Each line of the script is at the number that it has in the page.
    private const string Head = """
        set -o pipefail; trap 'code=$?; [ $code = $other_code ] || { echo "== line $LINENO ended with $code"; exit 1; }' ERR
        """;

    private static readonly string Docs = Path.Combine(BuiltProgram.Repository, "docs");

    public static TheoryData<string> Pages()
    {
        var jobs = File.ReadLines(Path.Combine(Docs, "README.md")).SkipWhile(line => line is not "## Jobs").Skip(1)
            .TakeWhile(line => !line.StartsWith('#')).Select(line => IndexLine().Match(line).Groups["page"].Value)
            .Where(page => page is not "").ToArray();
        Assert.NotEmpty(jobs);
        string[] pages = ["first-hour.md", .. jobs, "reference/scripts.md"];
        return [.. pages.Where(page => CommandBlock.Of(Read(page)).Exists(block => block.IsRun))];
    }

    [Theory]
    [Long]
    [MemberData(nameof(Pages))]
    public async Task Each_block_of_a_page_runs(string page)
    {
        Cluster.NeedContainers();
        var lines = Read(page);
        var script = Script(CommandBlock.Of(lines));
        Assert.DoesNotMatch(OtherMachine(), script);
        await using var lab = new ManualLab();
        await lab.Start(page);

        var (exitCode, output) = await lab.Shell(script);

        TestContext.Current.TestOutputHelper?.WriteLine(output);
        if (exitCode is not 0 || !output.Contains(End, StringComparison.Ordinal))
        {
            var ofBlock = output[Math.Max(0, output.LastIndexOf(Begins, StringComparison.Ordinal))..];
            var command = int.TryParse(Failed().Match(ofBlock).Groups["line"].Value, out var line) ? $":{line}: {lines[line - 1]}" : null;
            Assert.Fail($"docs/{page}{command}\n{ofBlock}");
        }
    }

    private static string[] Read(string page) => File.ReadAllLines(Path.Combine(Docs, page));

    private static string Script(IEnumerable<CommandBlock> blocks)
    {
        List<string> script = [Head];
        foreach (var block in blocks.Where(block => block.IsRun || block.FileName is not null))
        {
            script.AddRange(Enumerable.Repeat("", block.Line - 1 - script.Count));
            script.Add(block.IsRun ? $"other_code={block.ExitCode}; echo '{Begins}{block.Line}'" : $"cat >'{block.FileName}' <<'THE_END'");
            script.AddRange(block.Lines);
            script.Add(block.IsRun ? "" : "THE_END");
        }

        return string.Join('\n', script.Append($"echo '{End}'\n"));
    }

    [GeneratedRegex(@"^- \[[^\]]+\]\((?<page>[\w-]+\.md)\)")]
    private static partial Regex IndexLine();

    [GeneratedRegex(@"== line (?<line>\d+) ended with")]
    private static partial Regex Failed();

    // A name leads nowhere in the test, but an address would.
    [GeneratedRegex(@"\b(?!127\.)\d{1,3}(\.\d{1,3}){3}\b")]
    private static partial Regex OtherMachine();
}
