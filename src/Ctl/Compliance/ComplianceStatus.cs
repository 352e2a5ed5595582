using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;

namespace NannyOrleans.Ctl.Compliance;

/// <summary>The machines of a compliance report, and what a person and a script are told of them.</summary>
internal sealed class ComplianceStatus
{
    private readonly ILookup<string?, JsonObject> updates;

    private ComplianceStatus(IReadOnlyList<JsonObject> rows, ILookup<string?, JsonObject> updates)
    {
        Rows = rows;
        this.updates = updates;
    }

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

    public Column[] Columns =>
    [
        new("machine", row => row["machine"]!["name"]),
        Column.Of("status") with { Words = row => StatusOf(row) is "unknown" ? "not checked" : StatusOf(row), IsState = true },
        new("updates", row => Known(row, "open")) { Words = row => Listing.Plain(Known(row, "open")) ?? "?", Rank = 1 },
        new("security", row => Known(row, "security")) { Words = row => Listing.Plain(Known(row, "security")) ?? "?", Rank = 2 },
        new("why", row => Why(row)) { Lines = 3, Least = 20 },
    ];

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

        return new(rows, report["open"]!.AsArray().OfType<JsonObject>().ToLookup(update => Listing.Plain(update["machine"])));
    }

    private static JsonObject Missing(Machine machine) => new()
    {
        ["machine"] = new JsonObject { ["id"] = machine.Id, ["name"] = machine.Name, ["unchecked"] = "it is not recorded for this day" },
        ["status"] = "unknown",
    };

    private static string IdOf(JsonObject row) => Listing.Plain(row["machine"]!["id"])!;

    private static string? StatusOf(JsonObject row) => Listing.Plain(row["status"]);

    // A machine that was not checked has no open updates in the report, which is not the same as none.
    private static JsonNode? Known(JsonObject row, string field) =>
        row["machine"]!["unchecked"] is not null && (int?)row[field] is null or 0 ? null : row[field];

    private int Count(string status) => Rows.Count(row => StatusOf(row) == status);

    private string? Why(JsonObject row)
    {
        if (StatusOf(row) is "compliant")
        {
            return null;
        }

        var machine = row["machine"]!;
        var late = updates[IdOf(row)].Where(update => (bool?)update["overdue"] is true).MaxBy(update => (double?)update["days"]);
        if (late is not null)
        {
            var allowed = (bool?)late["security"] is true ? machine["security_days"] : machine["other_days"];
            return $"{late["package"]} is pending for {late["days"]} days; the limit is {allowed}";
        }

        if (StatusOf(row) is "overdue")
        {
            return "its release has ended";
        }

        if (Listing.Plain(machine["unchecked"]) is { } reason)
        {
            return reason;
        }

        var facets = (machine["facets"] as JsonObject ?? []).Select(named => named.Value).OfType<JsonObject>();
        if (facets.FirstOrDefault(facet => Listing.Plain(facet["state"]) is "unknown") is { } unknown)
        {
            return Listing.Plain(unknown["reason"] ?? unknown["summary"]);
        }

        var doubtful = updates[IdOf(row)].FirstOrDefault(update => (bool?)update["may_be_overdue"] is true);
        return doubtful is null ? "old code still runs; restart it" : $"{doubtful["package"]} may be an overdue security update";
    }
}
