using System.Text.Json.Nodes;
using NannyOrleans.Agent.Repairs;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The variables of an update that can be reverted, and the document of its stages <c>survey</c> and <c>revert</c>.</summary>
internal sealed record RevertRun(CommandResult Result)
{
    public const string Saving = "NANNY_SAVE_DAYS=3 NANNY_UPDATE=FIRST";
    public const string ReleasedSurvey = "NANNY_STAGE=survey NANNY_UPDATE=FIRST";
    public const string Survey = $"{ReleasedSurvey} NANNY_DATA_FINDINGS=1";
    public const string Record = "/var/cache/nannyorleans/previous/FIRST";

    public JsonNode Document => JsonNode.Parse(Result.Output is "" ? throw new InvalidOperationException(Result.Errors) : Result.Output)!;

    public string? Code => (string?)Document["error"]?["code"];

    /// <summary>Each package as <c>name state</c>, in order of name. It fails if the run has failed.</summary>
    public string States
    {
        get
        {
            Assert.True(Result.ExitCode is 0, Result.Output + Result.Errors);
            var states = Document["changes"]!.AsArray().Select(change => $"{change!["name"]} {change["state"]}");
            return string.Join(", ", states.Order(StringComparer.Ordinal));
        }
    }

    public static string Reverting(string packages) => $"NANNY_STAGE=revert NANNY_UPDATE=FIRST NANNY_REVERT={packages}";

    public static async Task<RevertRun> Start(DebianMachine machine, string variables, params string[] arguments)
    {
        await using var command = machine.StartScript($"export {variables}\n{DebianMachine.Script}", arguments);
        return new(await command.End());
    }

    /// <summary>Applies the agent's rule to a package's findings; null when it may be reverted.</summary>
    public string? FindRisk(string package)
    {
        var change = Find(package);
        var data = new PackageData(Read("stable") is "1", Read("moved"), Read("written"), Read("external"), Read("unsearched"));
        return data.FindRisk(package, $"{change["old"]}", $"{change["new"]}");

        string? Read(string member) => change["data"]![member]?.ToString();
    }

    public JsonNode Find(string package) => Document["changes"]!.AsArray().Single(change => (string?)change!["name"] == package)!;
}
