using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl upgrade-check</c></summary>
internal static class UpgradeCheckCommand
{
    private const string Path = "api/upgrade-checks";

    private static readonly Column[] Columns =
    [
        new("host", row => row["name"]),
        new("cluster", row => row["cluster_name"]) { Rank = 1 },
        Column.Of("release"),
        Column.Of("verdict") with { Words = Verdict, IsState = true },
        Count("failures"),
        Count("warnings"),
        Column.Of("checked_at", 2) with { Title = "checked", Time = TimeForm.Minute },
        Column.Of("reason") with { IsInTable = false },
    ];

    public static Command Build()
    {
        var host = new Argument<string?>("HOST")
        {
            Description = "Only this host, by name or id.",
            HelpName = "HOST",
            Arity = ArgumentArity.ZeroOrOne,
            CompletionSources = { ServerNames.Hosts },
        };
        var cluster = new Option<string?>("--cluster")
        {
            Description = "Only this cluster, by name or id.",
            HelpName = "CLUSTER",
            CompletionSources = { ServerNames.Clusters },
        };
        var last = new Option<bool>("--last") { Description = "Show the last results, and run nothing.", Arity = ArgumentArity.Zero };
        var command = new Command(
            "upgrade-check", "Run Proxmox's check for the upgrade from 8 to 9. Exit code 0: no failure, 3: failures, 4: not known.")
        {
            host, cluster, last, Listing.Option,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var (name, ofCluster) = (parsed.GetValue(host), parsed.GetValue(cluster));
            JsonObject[] started = [];
            if (!parsed.GetValue(last))
            {
                started = Rows(await server.Post<JsonArray>(
                    Path, new JsonObject { ["agent_id"] = name, ["cluster"] = ofCluster }, cancellation));
            }

            var address = NannyServer.Address(Path, ("agent_id", name), ("cluster", ofCluster));
            var report = await Wait(server, address, started, cancellation);
            var refused = Array.FindAll(started, host => host["refusal"] is not null);
            Write(Listing.For(parsed), report);
            foreach (var host in refused)
            {
                await Console.Error.WriteLineAsync(Safe.Line($"The check did not start on {host["name"]}: {host["refusal"]!["message"]}"));
            }

            return ExitCode([.. Rows(report["hosts"]).Select(row => Listing.Plain(row["verdict"]))], refused.Length > 0);
        }));
        return command;
    }

    /// <summary>The exit code. Without a host, or with a check that did not start, nothing says that all is well.</summary>
    internal static int ExitCode(IReadOnlyList<string?> verdicts, bool isAnyRefused)
    {
        if (verdicts.Contains("failures"))
        {
            return ExitCodes.NotAll;
        }

        var areAllKnown = verdicts.Count > 0 && verdicts.All(verdict => verdict is "passed" or "warnings");
        return areAllKnown && !isAnyRefused ? ExitCodes.Done : ExitCodes.NotKnown;
    }

    // By the report and not by the tasks: it gives up on a host that falls silent.
    private static async Task<JsonObject> Wait(NannyServer server, string address, JsonObject[] started, CancellationToken cancellation)
    {
        var report = await server.Get<JsonObject>(address, cancellation);
        var agents = started.Where(host => host["refusal"] is null).Select(host => Listing.Plain(host["agent_id"])).ToHashSet();
        if (agents.Count is 0)
        {
            return report;
        }

        await TaskWait.OnStandardError().ForAll("Running pve8to9", async () =>
        {
            report = await server.Get<JsonObject>(address, cancellation);
            return [.. Rows(report["hosts"]).Where(row => agents.Contains(Listing.Plain(row["agent_id"]))).Select(TaskOf)];
        }, cancellation);
        return report;
    }

    private static TaskSeen TaskOf(JsonObject host) => new(new JsonObject
    {
        ["id"] = Listing.Plain(host["agent_id"]),
        ["name"] = Listing.Plain(host["name"]),
        ["status"] = Listing.Plain(host["verdict"]),
    });

    private static void Write(Listing listing, JsonObject report)
    {
        if (listing.Write(report))
        {
            return;
        }

        var hosts = Rows(report["hosts"]);
        listing.Write(Columns, hosts, "No host is connected yet. Run nannyagent register on a host.");
        foreach (var mixed in Rows(report["mixed_clusters"]))
        {
            listing.Say($"The hosts of {mixed["name"]} run different releases: {ClusterCommand.Releases(mixed["releases"])}.");
        }

        foreach (var host in hosts.Where(row => row["reason"] is not null))
        {
            listing.Say($"{host["name"]}: {host["reason"]}");
        }

        var namesClusters = hosts.DistinctBy(row => Listing.Plain(row["cluster"])).Count() > 1;
        foreach (var finding in Rows(report["findings"]).Where(row => Listing.Plain(row["level"]) is "fail" or "warn" or "notice"))
        {
            var names = Rows(finding["hosts"]).Select(at => namesClusters ? $"{at["cluster_name"]}/{at["name"]}" : $"{at["name"]}");
            var more = (int?)finding["more_hosts"] > 0 ? $" and {finding["more_hosts"]} more" : string.Empty;
            listing.Say($"{Listing.Plain(finding["level"])!.ToUpperInvariant()} on {string.Join(", ", names)}{more}:");
            foreach (var line in $"{finding["text"]}".Split('\n'))
            {
                listing.Say($"  {line}");
            }
        }
    }

    private static JsonObject[] Rows(JsonNode? list) => [.. (list as JsonArray ?? []).OfType<JsonObject>()];

    private static Column Count(string field) => Column.Of(field) with { Words = row => Listing.Plain(row[field]) ?? "?" };

    private static string? Verdict(JsonObject host) => Listing.Plain(host["verdict"]) switch
    {
        "failures" => "failed",
        "warnings" => "warning",
        "passed" => "ok",
        "unknown" => "not checked",
        var other => other,
    };
}
