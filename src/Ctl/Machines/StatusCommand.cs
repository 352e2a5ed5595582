using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Machines;

/// <summary><c>nannyctl status</c></summary>
internal static class StatusCommand
{
    public static Command Build()
    {
        var command =
            new Command("status",
                "Show the Overview: what needs updates or a restart, what has failed, and what runs.") { Listing.Option };
        command.Aliases.Add("overview");
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var summary = await server.Get<JsonObject>("api/summary", cancellation);
            var status = FleetStatus.Of(
                summary,
                await Where(server, "reboot_required==true&&status!='offline'", cancellation),
                await Where(server, "status=='offline'", cancellation));
            if (summary["verdicts"] is JsonObject verdicts)
            {
                const string NotFine = "gaps!=null||restart_state=='needs-work'||release_state=='needs-work'||release_state=='urgent'";
                var filter = NotFine;
                if (summary["tally"]?["applications"] is not null) // an earlier server refuses this field
                {
                    filter += "||applications_state=='needs-work'||applications_state=='unknown'";
                }

                status = status.With(verdicts, [.. await WithVulnerable(server, filter, cancellation)]);
            }

            var tasks = await TaskCommands.List(server, "per_page=1000&status=pending,running", cancellation);
            var campaigns = (await server.Get<IReadOnlyList<JsonObject>>("api/campaigns", cancellation))
                .Where(campaign => Listing.Plain(campaign["status"]) is not ("completed" or "aborted")).ToArray();
            var failures = FailedInstallations.Of(
                await Where(server, "update_failure!=null", cancellation),
                await server.Get<IReadOnlyList<JsonObject>>("api/rollbacks", cancellation),
                DateTimeOffset.UtcNow);
            Write(Listing.For(parsed), status, failures, tasks, campaigns);
            await RestoreNotice.Write(server, Listing.For(parsed), cancellation);
            return ExitCodes.Done;
        }));
        return command;
    }

    private static async Task<IEnumerable<Machine>> WithVulnerable(NannyServer server, string filter, CancellationToken cancellation)
    {
        const string Vulnerable = "vulnerabilities_state=='urgent'||vulnerabilities_state=='needs-work'||vulnerabilities_state=='unknown'";
        try
        {
            return await Where(server, $"{filter}||{Vulnerable}", cancellation);
        }
        catch (CtlFailure failure) when (failure.Fields?.ContainsKey("filter") is true) // an earlier server refuses this field
        {
            return await Where(server, filter, cancellation);
        }
    }

    private static async Task<IEnumerable<Machine>> Where(NannyServer server, string filter, CancellationToken cancellation) =>
        (await server.GetAll<JsonObject>($"api/agents?sort=name&filter={Uri.EscapeDataString(filter)}", cancellation))
            .Select(row => new Machine(row));

    private static void Write(
        Listing listing, FleetStatus status, FailedInstallations failures, IReadOnlyList<TaskSeen> tasks, JsonObject[] campaigns)
    {
        if (!listing.IsTable)
        {
            var row = new JsonObject
            {
                ["need_updates"] = status.NeedUpdates,
                ["need_security_updates"] = status.NeedSecurityUpdates,
                ["up_to_date"] = status.UpToDate,
                ["not_checked"] = status.NotChecked,
                ["without_agent"] = status.WithoutAgent,
                ["updates"] = status.Updates,
                ["restart_needed"] = List(status.RestartNeeded),
                ["silent"] = List(status.Silent),
                ["running_tasks"] = tasks.Count,
                ["running_campaigns"] = campaigns.Length,
                ["installation_failed"] = List(failures.Failed),
                ["rolled_back"] = List(failures.RolledBack),
                ["rollback_failed"] = List(failures.RollbackFailed),
                ["fine"] = (long?)status.Verdicts?["fine"],
                ["needs_work"] = (long?)status.Verdicts?["needs_work"],
                ["urgent"] = (long?)status.Verdicts?["urgent"],
                ["unknown"] = (long?)status.Verdicts?["unknown"],
                ["old_code"] = List(status.OldCode),
                ["no_fixes"] = List(status.NoFixes),
                ["release_ends"] = List(status.ReleaseEnds),
                ["release_ended"] = List(status.ReleaseEnded),
                ["applications_old"] = List(status.ApplicationsOld),
                ["applications_unknown"] = List(status.ApplicationsUnknown),
                ["exploited"] = List(status.Exploited),
                ["vulnerable"] = List(status.Vulnerable),
                ["vulnerabilities_unknown"] = List(status.VulnerabilitiesUnknown),
                ["machines_not_checked"] = status.MachinesNotChecked,
                ["not_looked_at"] = List(status.NotLookedAt),
            };
            if (!listing.Write(row))
            {
                listing.Write([.. row.Select(field => Column.Of(field.Key))], [row], string.Empty);
            }

            return;
        }

        listing.Say(status.Summary());
        if (status.VerdictLine() is { } verdicts)
        {
            listing.Say(verdicts);
        }

        foreach (var sentence in status.NotLookedAt)
        {
            listing.Say(sentence);
        }

        Some("Vulnerabilities known to be exploited: ", status.Exploited);
        Some("Vulnerabilities with a fix: ", status.Vulnerable);
        Some("Vulnerabilities not checked: ", status.VulnerabilitiesUnknown);
        if (status.Exploited.Count + status.Vulnerable.Count + status.VulnerabilitiesUnknown.Count > 0)
        {
            listing.Say("  To see them: nannyctl vulnerabilities");
        }

        Some("Release has ended: ", status.ReleaseEnded);
        Some("Release ends soon: ", status.ReleaseEnds);
        Some("Fixes can't arrive: ", status.NoFixes);
        Some("Images or applications need work: ", status.ApplicationsOld);
        Some("Images or applications not checked: ", status.ApplicationsUnknown);
        Some("Last installation failed: ", failures.Failed);
        Some("Update undone: ", failures.RolledBack);
        Some("Rollback failed: ", failures.RollbackFailed);
        if (failures.Failed.Concat(failures.RollbackFailed).Concat(failures.RolledBack).FirstOrDefault() is { } first)
        {
            listing.Say($"  To see the cause: nannyctl task {failures.Task ?? $"--last --machine {first}"}");
        }

        Some("Restart needed: ", status.RestartNeeded);
        Some("Old code still runs: ", status.OldCode);
        Some("Agent does not report: ", status.Silent);
        Some("VMs without an agent: ", status.WithoutAgent is 0 ? [] : [$"{status.WithoutAgent}"]);
        if (status.WithoutAgent > 0)
        {
            listing.Say("  Install the agent in a Linux VM, or allow QEMU guest agents: nannyctl guest-agent allow checks --all");
        }

        Some("Containers from images, not updated: ", status.Images is 0 ? [] : [$"{status.Images}"]);
        Some("Rolling update: ",
            [.. campaigns.Select(campaign =>
                $"{Listing.Plain(campaign["status"])}{(Listing.Plain(campaign["current"]) is { } host ? $" at {host}" : string.Empty)}")]);
        Some("Running: ",
            [.. tasks.GroupBy(task => task.What).Select(kind => $"{kind.Key} on {Sentences.Some([.. kind.Select(task => task.Name)])}")]);

        void Some(string title, IReadOnlyList<string> names)
        {
            if (names.Count > 0)
            {
                listing.Say(title + Sentences.Some(names));
            }
        }
    }

    private static JsonArray List(IEnumerable<string> names) => [.. names.Select(name => JsonValue.Create(name))];
}
