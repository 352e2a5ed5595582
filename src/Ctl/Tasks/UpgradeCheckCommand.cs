using System.CommandLine;
using NannyOrleans.Contracts.HostUpgrades;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain.HostUpgrades;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl upgrade-check</c></summary>
internal static class UpgradeCheckCommand
{
    private const string Path = "api/upgrade-checks";

    private static Column<CheckedHost>[] Columns =>
    [
        new("host", row => row.Name),
        new("cluster", row => row.ClusterName) { Rank = 1 },
        new("release", row => row.Release),
        new("verdict", row => row.Verdict) { Words = Verdict, IsState = true },
        new("failures", row => row.Failures) { Words = row => row.Text(host => host.Failures) ?? "?" },
        new("warnings", row => row.Warnings) { Words = row => row.Text(host => host.Warnings) ?? "?" },
        new("checked_at", row => row.CheckedAt) { Title = "checked", Time = TimeForm.Minute, Rank = 2 },
        new("reason", row => row.Reason) { IsInTable = false },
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
            StartedCheck[] started = [];
            if (!parsed.GetValue(last))
            {
                var request = Body.Of(new UpgradeCheckRequest(ofCluster, name));
                started = (await server.PostForList<StartedCheck>(Path, request, cancellation)).Values();
            }

            var address = NannyServer.Address(Path, ("agent_id", name), ("cluster", ofCluster));
            var report = await Wait(server, address, started, cancellation);
            var refused = Array.FindAll(started, host => host.Refusal is not null);
            Write(Listing.For(parsed), report);
            foreach (var host in refused)
            {
                await Console.Error.WriteLineAsync(Safe.Line($"The check did not start on {host.Name}: {host.Refusal!.Message}"));
            }

            return ExitCode([.. report.Value.Hosts.Select(row => row.Verdict)], refused.Length > 0);
        }));
        return command;
    }

    /// <summary>The exit code. Without a host, or with a check that did not start, nothing says that all is well.</summary>
    internal static int ExitCode(IReadOnlyList<UpgradeVerdict> verdicts, bool isAnyRefused)
    {
        if (verdicts.Contains(UpgradeVerdict.Failures))
        {
            return ExitCodes.NotAll;
        }

        var areAllKnown = verdicts.Count > 0 && verdicts.All(verdict => verdict is UpgradeVerdict.Passed or UpgradeVerdict.Warnings);
        return areAllKnown && !isAnyRefused ? ExitCodes.Done : ExitCodes.NotKnown;
    }

    // By the report and not by the tasks: it gives up on a host that falls silent.
    private static async Task<Answer<UpgradeReport>> Wait(
        NannyServer server, string address, StartedCheck[] started, CancellationToken cancellation)
    {
        var report = await server.Get<UpgradeReport>(address, cancellation);
        var agents = started.Where(host => host.Refusal is null).Select(host => host.AgentId).ToHashSet();
        if (agents.Count is 0)
        {
            return report;
        }

        await TaskWait.OnStandardError().ForAll("Running pve8to9", async () =>
        {
            report = await server.Get<UpgradeReport>(address, cancellation);
            return [.. report.Each(whole => whole.Hosts).Where(row => agents.Contains(row.Value.AgentId?.Value)).Select(TaskOf)];
        }, cancellation);
        return report;
    }

    private static TaskSeen TaskOf(Answer<CheckedHost> host) => new(Answer.Of(new TaskView
    {
        Id = host.Value.AgentId?.Value,
        Name = host.Value.Name.Value,
        Status = host.Text(row => row.Verdict)!,
    }));

    private static void Write(Listing listing, Answer<UpgradeReport> answer)
    {
        if (listing.Write(answer))
        {
            return;
        }

        var report = answer.Value;
        listing.Write(Columns, answer.Each(whole => whole.Hosts), "No host is connected yet. Run nannyagent register on a host.");
        foreach (var mixed in report.MixedClusters)
        {
            listing.Say($"The hosts of {mixed.Name} run different releases: {ClusterCommand.Releases(mixed.Releases)}.");
        }

        foreach (var host in report.Hosts.Where(host => host.Reason is not null))
        {
            listing.Say($"{host.Name}: {host.Reason}");
        }

        var namesClusters = report.Hosts.DistinctBy(host => host.Cluster).Count() > 1;
        foreach (var row in answer.Each(whole => whole.Findings))
        {
            var finding = row.Value;
            if (finding.Level is FindingLevel.Pass or FindingLevel.Skip or FindingLevel.Info)
            {
                continue;
            }

            var names = string.Join(", ", finding.Hosts.Select(at => namesClusters ? $"{at.ClusterName}/{at.Name}" : $"{at.Name}"));
            listing.Say($"{row.Text(shared => shared.Level)?.ToUpperInvariant()} on {Wording.AndMore(names, finding.MoreHosts)}:");
            foreach (var line in finding.Text.Split('\n'))
            {
                listing.Say($"  {line}");
            }
        }
    }

    private static string? Verdict(Answer<CheckedHost> host) => host.Value.Verdict switch
    {
        UpgradeVerdict.Failures => "failed",
        UpgradeVerdict.Warnings => "warning",
        UpgradeVerdict.Passed => "ok",
        UpgradeVerdict.Unknown => "not checked",
        _ => host.Text(row => row.Verdict),
    };
}
