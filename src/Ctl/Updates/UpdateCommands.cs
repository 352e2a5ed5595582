using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Typos;
using NannyOrleans.Ctl.Vulnerabilities;

namespace NannyOrleans.Ctl.Updates;

/// <summary>What machines lack, as the server knows it by itself.</summary>
internal static class UpdateCommands
{
    private const string None =
        "No pending updates are known. Machines that are not checked are missing here; nannyctl machines shows them.";

    private static readonly Column[] Packages =
    [
        new("package", row => row["package"]), ApplicationCommands.Version("version", "available"),
        new("kind", row => Kind(row)) { Title = string.Empty, Words = KindWords, IsState = true }, new("machines", row => row["machines"]),
        new("since", row => row["since"]) { Time = TimeForm.Day, Rank = 1 },
    ];

    private static readonly Column[] ByMachine =
    [
        new("machine", row => row["name"]), new("package", row => row["package"]),
        ApplicationCommands.Version("installed") with { Rank = 2 }, ApplicationCommands.Version("available"),
        new("kind", row => Kind(row)) { Title = string.Empty, Words = KindWords, IsState = true }, new("since", row => row["since"])
        {
            Time = TimeForm.Day,
            Rank = 1,
        },
    ];

    private static readonly Column[] Numbers =
    [
        Column.Of("cves", rank: 2) with { Title = "vulnerabilities", Words = NumbersOf, Lines = 3 },
        Column.Of("severity", rank: 1) with { Words = SeverityOf, Lines = 2, Least = 9 },
        Column.Of("exploited") with { IsInTable = false },
    ];

    public static Command Build()
    {
        var where = new ListedMachines(withoutMachine: "all, package by package");
        var security = new Option<bool>("--security") { Description = "Only security updates." };
        var package = new Option<string?>("--package")
        {
            Description = "List the machines on which this package has an update.",
            HelpName = "NAME",
        };
        package.CompletionSources.Add(ServerNames.Packages);
        var command = new Command("updates", "List pending updates, security updates first.")
        {
            where.Machine, security, package, where.Cluster, where.Tags, Listing.Option,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var named = parsed.GetValue(package);
            var isSelection = where.IsSelection(parsed);
            var byPackage = parsed.GetValue(where.Machine) is null && named is null;
            var route = byPackage && !isSelection ? "api/updates/packages" : "api/updates";
            var rows = await where.Read(
                new(server, parsed, cancellation), route, ("package", named), ("security", parsed.GetValue(security) ? "true" : null));
            if (byPackage && isSelection)
            {
                rows = Together(rows);
            }

            if (rows.Count is 0 && named is not null)
            {
                await KnownNames.WarnOfPackages(server, [named], null, cancellation);
            }

            // Without advisories a table is as it always was.
            var listing = Listing.For(parsed);
            var numbers = listing.IsTable && rows.All(row => row["cves"] is null) ? [] : Numbers;
            listing.Write([.. byPackage ? Packages : ByMachine, .. numbers], rows, None);
            return ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>Updates of machines as the server lists packages: each version once, with how many machines lack it.</summary>
    public static IReadOnlyList<JsonObject> Together(IEnumerable<JsonObject> updates) =>
    [
        .. updates.GroupBy(row => (Package: Listing.Plain(row["package"]), Available: Listing.Plain(row["available"])))
            .Select(same => WithNumbers(same, new JsonObject
            {
                ["package"] = same.Key.Package,
                ["available"] = same.Key.Available,
                ["security"] = same.Any(row => row["security"]!.GetValue<bool>()),
                ["machines"] = same.Select(row => Listing.Plain(row["agent_id"])).Distinct().Count(),
                ["since"] = same.MinBy(row => Times.Read(row["since"]))!["since"]!.DeepClone(),
                ["security_unknown"] = same.Any(IsUnmarked),
            }))
            .OrderByDescending(row => row["security"]!.GetValue<bool>())
            .ThenBy(row => Listing.Plain(row["package"]), StringComparer.Ordinal),
    ];

    // Of the machines with one update, that with the oldest version has all holes that the others have.
    private static JsonObject WithNumbers(IEnumerable<JsonObject> updates, JsonObject package)
    {
        var most = updates.MaxBy(row => (IsExploited(row), (int?)row["cve_count"] ?? 0))!;
        foreach (var field in ((string[])["cves", "cve_count", "severity", "exploited"]).Where(most.ContainsKey))
        {
            package[field] = most[field]?.DeepClone();
        }

        return package;
    }

    private static bool IsExploited(JsonObject row) => (bool?)row["exploited"] is true;

    private static string? NumbersOf(JsonObject row) =>
        row["cves"] is JsonArray cves ? FindingWords.Numbers([.. cves.Select(Listing.Plain)], (int?)row["cve_count"] ?? cves.Count) : null;

    private static string SeverityOf(JsonObject row) =>
        string.Join(", ", new[] { IsExploited(row) ? "exploited" : null, Listing.Plain(row["severity"]) }.OfType<string>());

    private static bool IsUnmarked(JsonObject row) => row["security_unknown"]?.GetValue<bool>() is true;

    private static string KindWords(JsonObject row) => Listing.Plain(row["held"]) switch
    {
        null => IsUnmarked(row) && Kind(row) is not "security" ? "maybe security" : Kind(row),
        "excluded" => "held",
        "held-before" or "preference" => "held on machine",
        _ => "held back",
    };

    private static string Kind(JsonObject row)
    {
        if (Listing.Plain(row["held"]) is { } held)
        {
            return $"held ({held})";
        }

        if (row["security"]?.GetValue<bool>() is true)
        {
            return "security";
        }

        return IsUnmarked(row) ? "not known" : string.Empty;
    }
}
