using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Machines;

/// <summary><c>nannyctl machines</c></summary>
internal static class MachineCommands
{
    /// <summary>Updates that are not known are a question mark, never 0. The state says why.</summary>
    internal static Column[] Columns { get; } =
    [
        new("machine", row => new Machine(row).Name),
        new("type", row => new Machine(row).Kind) { Rank = 1 },
        new("host", row => row["proxmox_node_name"]) { Rank = 3 },
        new("cluster", row => row["proxmox_cluster"]) { Rank = 5 },
        new("status", row => row["status"]) { IsState = true, Rank = 2 },
        new("updates", row => row["pending_updates"]) { Words = Updates, Lines = 3, Least = 9 },
        new("checked", row => row["updates_at"]) { Time = TimeForm.Minute, Rank = 4 },
        new("os", row => row["os"]) { Rank = 6 },
        new("tags", row => row["tags"]) { Rank = 4, Lines = 2 },
        new("verdict", row => row["verdict"]) { Title = "state", Words = State, IsState = true, Lines = 4, Least = 20 },
        new("why", row => Why(row, Facets(row))) { IsInTable = false },
        new("security", row => row["security_updates"]) { Words = Security, After = "updates" },
    ];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: false) { WithSpares = true };
        var command = machines.AddTo(new("machines", "List hosts, containers, VMs and other machines.") { Listing.Option });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            JsonObject[] rows = [.. (await machines.Read(parsed, server, cancellation)).Select(machine => machine.Row)];
            var listing = Listing.For(parsed);
            listing.Write(Columns, rows, string.Empty);
            foreach (var line in NotLookedAt(rows))
            {
                listing.Say(line);
            }

            return ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>What the verdicts of some machines do not cover: each of the server's sentences once, with their names.</summary>
    public static IEnumerable<string> NotLookedAt(IEnumerable<JsonObject> rows) => rows
        .SelectMany(row => row["not_looked_at"] as JsonArray ?? [], (row, sentence) => (new Machine(row).Name, Sentence: $"{sentence}"))
        .GroupBy(said => said.Sentence, said => said.Name)
        .Select(names => $"{names.Key.TrimEnd('.')} ({Sentences.Some([.. names])}).");

    private static string State(JsonObject row)
    {
        var verdict = Listing.Plain(row["verdict"]) switch
        {
            "unknown" => "not checked",
            "needs-work" => "needs work",
            var other => other,
        };
        var setback = Listing.Plain(row["install_failure"]?["code"]) switch
        {
            null => null,
            "rolled-back" => "update undone",
            "rollback-failed" => "rollback failed",
            _ => "last installation failed",
        };
        var spare = row["replaced_by"] is { } successor ? $"spare of {successor}" : null;
        var reasons = string.Join("; ", new[] { spare, setback, Causes(row) }.Where(reason => reason is { Length: > 0 }).Distinct());
        return string.Join(": ", new[] { verdict, reasons }.Where(part => part is { Length: > 0 }));
    }

    // Of what was not checked, the summary says only that. The first reason says why, and mostly explains the others.
    private static string Causes(JsonObject row)
    {
        var notChecked = Facets(row).Where(facet => Listing.Plain(facet["code"]) is "not-checked").ToArray();
        var reason = Listing.Plain(notChecked.FirstOrDefault()?["reason"])?.Split(": ", 2)[^1].TrimEnd('.');
        if (reason is null)
        {
            return Why(row, Facets(row));
        }

        if (Listing.Plain(row["verdict"]) is not "unknown")
        {
            reason = $"not all is checked ({reason})";
        }

        return string.Join("; ", new[] { Why(row, Facets(row).Except(notChecked)), reason }.Where(part => part.Length > 0));
    }

    private static IEnumerable<JsonObject> Facets(JsonObject row) =>
        (row["facets"] as JsonObject ?? []).Select(named => named.Value).OfType<JsonObject>();

    private static string Security(JsonObject row)
    {
        if (!new Machine(row).CanBeUpdated || row["update_image"]?.GetValue<bool>() is false)
        {
            return string.Empty;
        }

        return Listing.Plain(row["security_updates"]) ?? "?";
    }

    // The column of updates has a number that is pending.
    private static string Why(JsonObject row, IEnumerable<JsonObject> facets)
    {
        var causes = facets.Where(facet => Listing.Plain(facet["state"]) is "needs-work" or "urgent" or "unknown")
            .Where(facet => Listing.Plain(facet["code"]) is not "pending" || facet == row["facets"]!["applications"]);
        var words = causes.Select(facet => Listing.Plain(facet["summary"]));
        if (row["gaps"] is not null)
        {
            words = words.Prepend("fixes can't arrive");
        }

        return string.Join("; ", words.Distinct());
    }

    private static string Updates(JsonObject row)
    {
        if (!new Machine(row).CanBeUpdated)
        {
            return new Machine(row).IsNotCovered ? "not covered" : "no agent";
        }

        if (row["update_image"]?.GetValue<bool>() is false)
        {
            return "image";
        }

        var packages = Listing.Plain(row["pending_updates"]) ?? "?";
        return Listing.Plain(row["other_update_status"]) switch
        {
            "unknown" => $"{packages}, others not checked",
            "pending" => $"{packages}, {Listing.Plain(row["other_updates"])} others",
            _ => packages,
        };
    }
}
