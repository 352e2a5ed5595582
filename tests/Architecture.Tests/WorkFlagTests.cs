using System.Text.RegularExpressions;

namespace NannyOrleans.Architecture.Tests;

/// <summary>Code asks a task for its <c>WorkKind</c>. The released flags, and the values that stood for work, have one reader.</summary>
public sealed partial class WorkFlagTests
{
    private static readonly string[] Server = ["Domain", "Grains", "Silo", "Contracts", "Api"];

    // Each of these declares the released fields, or makes a request, or turns one into a kind of work.
    private static readonly string[] WithFlags =
    [
        "Api/Dashboard/Pages/ReleaseUpgrades/UpgradesPage.cs", "Contracts/Batches/BatchView.cs", "Contracts/Patches/PatchRequest.cs",
        "Domain/Batches/BatchState.cs", "Domain/Operations/OperationRecord.cs", "Domain/Operations/PatchOptions.cs",
        "Domain/Operations/StoredWork.cs",
    ];

    [Fact]
    public void A_flag_that_stands_for_a_kind_of_work_is_read_in_one_place() => Assert.Equal(WithFlags, FilesWith(Flag()));

    [Fact]
    public void Only_that_place_asks_whether_the_source_is_the_next_release() =>
        Assert.Equal(["Domain/Operations/StoredWork.cs"], FilesWith(ReleaseAsked()));

    [Fact]
    public void No_work_is_stored_as_something_else() =>
        Assert.Equal(["Domain/Operations/JobExclusions.cs", "Domain/Operations/StoredWork.cs"], FilesWith(Disguise()));

    [Theory]
    [InlineData("if (order.Rehearse)", true)]
    [InlineData("task is { ServicesOnly: true }", true)]
    [InlineData("!entry.Operation.Download", true)]
    [InlineData("order with { Download = true }", true)]
    [InlineData("ended.Accepts", true)]
    [InlineData("job is PatchGuest { Rehearse: true }", false)] // what agents read
    [InlineData("task.Work is WorkKind.Download", false)]
    [InlineData("state.Download is { IsStarted: true }", false)]
    public void A_flag_is_told_from_other_things_of_its_name(string line, bool isFound) => Assert.Equal(isFound, Flag().IsMatch(line));

    private static string[] FilesWith(Regex pattern)
    {
        var root = Path.Combine(ProjectFile.Repository(), "src");
        var files = Server.SelectMany(project => Directory.EnumerateFiles(Path.Combine(root, project), "*", SearchOption.AllDirectories))
            .Where(path => Path.GetExtension(path) is ".cs" or ".razor" && !NotOfWork().IsMatch(path));
        var found = files.Where(path => File.ReadLines(path).Any(line => !IsComment(line) && pattern.IsMatch(line)));
        return [.. found.Select(path => Path.GetRelativePath(root, path)).Order(StringComparer.Ordinal)];

        static bool IsComment(string line) => line.TrimStart().StartsWith("//", StringComparison.Ordinal);
    }

    [GeneratedRegex("""
        \bServicesOnly\b | (?<!PatchGuest\ \{\ )\bRehearse(:|\ =|\ \{) | \.Rehearse\b | \bAccepts(:|\ =|\ \{) | \.Accepts\b(?!<)
        | (?i:order|operation|task|work|check|ended|patch)!?\??\.Download\b
        | \bDownload(:|\ =)\ (true|false)\b
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Flag();

    // Advisories have a switch of the same name.
    [GeneratedRegex("/obj/|Advisor")]
    private static partial Regex NotOfWork();

    [GeneratedRegex(@"(\bis( not)?|\bor|==|!=|Source:( not)?) (\w+\.)*SourceName\.Release\b")]
    private static partial Regex ReleaseAsked();

    [GeneratedRegex(@"""\*\*""|""only::|WindowEnd.*UnixEpoch")]
    private static partial Regex Disguise();
}
