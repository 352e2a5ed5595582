using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;

namespace NannyOrleans.Ctl.Compliance;

/// <summary>The machines of a compliance report, and what a person and a script are told of them.</summary>
internal sealed class ComplianceStatus
{
    private ComplianceStatus(IReadOnlyList<JsonObject> rows) => Rows = rows;

    public static Column[] Columns { get; } =
    [
        new("machine", row => row["machine"]!["name"]),
        Column.Of("status") with { Words = row => StatusOf(row) is "unknown" ? "not checked" : StatusOf(row), IsState = true },
        new("updates", row => Known(row, "open")) { Words = row => Listing.Plain(Known(row, "open")) ?? "?", Rank = 1 },
        new("security", row => Known(row, "security")) { Words = row => Listing.Plain(Known(row, "security")) ?? "?", Rank = 2 },
        new("why", Why) { Lines = 8, Least = 20 },
    ];

    /// <summary>The machines, as the API has them.</summary>
    public IReadOnlyList<JsonObject> Rows { get; }

    /// <summary>Only machines that are known to be compliant make a success, and none at all do not.</summary>
    public int ExitCode => Rows.Count > 0 && Count("compliant") == Rows.Count ? ExitCodes.Done : ExitCodes.NotAll;

    public string Summary
    {
        get
        {
            if (Rows.Count is 0)
            {
                return "No machine is recorded for this day.";
            }

            var notChecked = Rows.Count - Count("compliant") - Count("overdue");
            return $"{Count("compliant")} of {Sentences.Count(Rows.Count, "machine")} compliant, "
                + $"{Count("overdue")} overdue, {notChecked} not checked.";
        }
    }

    /// <summary>Takes the machines from a report.</summary>
    /// <param name="report">The server's answer.</param>
    /// <param name="chosen">Only these machines; null for all. One that the report lacks is not checked.</param>
    public static ComplianceStatus Of(JsonObject report, IReadOnlyList<Machine>? chosen)
    {
        var rows = report["machines"]!.AsArray().OfType<JsonObject>().ToList();
        if (chosen is not null)
        {
            var wanted = chosen.Where(machine => !machine.IsTemplate).ToLookup(machine => machine.AgentInside ?? machine.Id);
            var reported = rows.Select(IdOf).ToHashSet();
            rows.RemoveAll(row => !wanted.Contains(IdOf(row)));
            rows.InsertRange(0, wanted.Where(same => !reported.Contains(same.Key)).Select(same => Missing(same.First())));
        }

        return new(rows);
    }

    private static JsonObject Missing(Machine machine) => new()
    {
        ["machine"] = new JsonObject { ["id"] = machine.Id, ["name"] = machine.Name, ["unchecked"] = "it is not recorded for this day" },
        ["status"] = "unknown",
    };

    private static string IdOf(JsonObject row) => Listing.Plain(row["machine"]!["id"])!;

    private static string? StatusOf(JsonObject row) => Listing.Plain(row["status"]);

    // Nothing found is not zero where nobody could check, or where no updates are published any more.
    private static JsonNode? Known(JsonObject row, string field)
    {
        var machine = row["machine"]!;
        var isBlind = machine["unchecked"] is not null || Listing.Plain(machine["facets"]?["release"]?["code"]) is "release-ended";
        var isNone = (int?)row[field] is null or 0;
        return isBlind && isNone ? null : row[field];
    }

    private int Count(string status) => Rows.Count(row => StatusOf(row) == status);

    // A server of an earlier release gives no reason.
    private static JsonNode? Why(JsonObject row) => row["reason"] ?? row["machine"]!["unchecked"] ?? row["remark"];
}
