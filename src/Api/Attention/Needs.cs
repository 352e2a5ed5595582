using NannyOrleans.Contracts.Attention;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Attention;

/// <summary>Makes one list of alerts and of what is seen before its alert. A cause and its alert are one row.</summary>
internal sealed class Needs
{
    private const string Approval = "approval";
    private const string Halted = "campaign-halted";

    private readonly NeedFacts facts;
    private readonly HashSet<string> shown = [];

    private Needs(NeedFacts facts) => this.facts = facts;

    /// <summary>The rows, the worst first.</summary>
    public static IReadOnlyList<Need> Of(NeedFacts facts) => new Needs(facts).All();

    private static bool Waits(CampaignView campaign) =>
        campaign.Status is CampaignStatus.Halted || CampaignWaits.Awaiting(campaign) is not null
        || campaign.HeldHost?.State is HeldHost.Ending;

    private Need[] All()
    {
        List<Need> rows =
        [
            .. OfClusters(),
            .. facts.Campaigns.Where(Waits).Select(OfCampaign),
            .. OfSchedules(),
            .. facts.Silent.Select(OfSilent),
            .. ListFailedRollbacks(),
            .. facts.Failed.Select(OfFailed),
        ];

        // A refused update and the warning that it would be refused have one cause.
        foreach (var refusal in facts.Alerts.Where(alert => alert.Code is JobCode.NoProtection))
        {
            Take(alert => alert.Kind is ProtectionAlerts.Kind && alert.Machine == refusal.Machine);
        }

        var others = facts.Alerts.Where(alert => !shown.Contains(alert.Id) && !IsOver(alert));
        rows.AddRange(others.Select(alert => AlertNeeds.Of(alert, facts)));
        if (facts.FailedTotal > facts.Failed.Count)
        {
            var cause = $"{Wording.Count(facts.FailedTotal, "machine")} in all could not be checked or updated.";
            rows.Add(new(NeedRank.Error, "More machines", cause, new("See all", "/guests?state=failed")));
        }

        return [.. rows.OrderBy(row => row.Rank)];
    }

    // Finds the alerts that a row stands for. They get no row of their own.
    private Alert? Take(Func<Alert, bool> isSame)
    {
        var same = facts.Alerts.Where(isSame).ToArray();
        shown.UnionWith(same.Select(alert => alert.Id));
        return same.FirstOrDefault();
    }

    // The next search will end it. Until then nobody must be asked for an answer that was given.
    private bool IsOver(Alert alert)
    {
        if (alert.Kind is not (Approval or Halted))
        {
            return false;
        }

        if (alert.Page.StartsWith("/campaigns/", StringComparison.Ordinal))
        {
            return facts.HasAllCampaigns;
        }

        return facts.Runs.Any(newest => alert.Key == $"{Approval}/{newest.Run.Id}");
    }

    private IEnumerable<Need> OfClusters()
    {
        // Lost quorum comes first, because it blocks everything in its cluster.
        foreach (var cluster in facts.Clusters.OrderByDescending(one => one.Quorate is false))
        {
            var errors = (cluster.Alerts ?? []).Where(problem => problem.Level is AlertLevel.Error);
            foreach (var problem in errors.OrderByDescending(error => error.Code is "quorum"))
            {
                var page = $"/clusters/{cluster.Id}";
                var same = Take(alert => alert.Cluster == cluster.Id && alert.Kind == problem.Code
                    && (problem.Code is "quorum" || StoredAlerts.AddFields(alert).Cause == problem.Text));
                var cause = AlertNeeds.AsSentence(problem.Text, beginsWithName: problem.Code is "node-offline");
                yield return new(NeedRank.Cluster, cluster.Name, cause, new("See the cluster", page))
                {
                    WhoPage = page,
                    Cure = AlertKind.Of(problem.Code).Cure,
                    Alert = same,
                };
            }
        }
    }

    private Need OfCampaign(CampaignView campaign)
    {
        var page = $"/campaigns/{campaign.Cluster}/{campaign.Id}";
        var cluster = facts.ClusterNames.GetValueOrDefault(campaign.Cluster.Value, campaign.Cluster.Value);
        Need row;
        if (campaign.Status is CampaignStatus.Halted)
        {
            var cause = campaign.Current is { } host ? $"Rolling update halted at {host}." : "Rolling update halted.";
            row = new(NeedRank.Halted, cluster, cause, new(campaign.HaltedAt is [] ? "See why" : "Skip or resume", page))
            {
                Detail = campaign.Reason,
            };
        }
        else if (campaign.HeldHost is { } held)
        {
            var cause = $"{CampaignWaits.Headline(held)}.";
            row = new(NeedRank.Approval, cluster, cause, new("Review", page))
            {
                Detail = held.Text.Replace($"{cause} ", string.Empty, StringComparison.Ordinal),
            };
        }
        else
        {
            row = new(NeedRank.Approval, cluster, $"The reboot of {campaign.Current} needs approval.", new("Review", page))
            {
                Detail = "The rolling update waits for it.",
            };
        }

        return row with
        {
            WhoPage = $"/clusters/{campaign.Cluster}",
            Alert = Take(alert => alert.Kind == (row.Rank is NeedRank.Halted ? Halted : Approval) && alert.Page == page),
        };
    }

    private IEnumerable<Need> OfSchedules()
    {
        foreach (var (schedule, run) in facts.Runs.Where(newest => newest.Run.Status is RunStatus.AwaitingApproval))
        {
            // A late approval still starts the run, until its window ends.
            var deadline = facts.Now < run.Start ? run.Start : run.End;
            var page = $"/schedules/{Uri.EscapeDataString(schedule)}";
            var machines = run.Total - run.Skipped - run.Failed - run.Succeeded;
            yield return new(NeedRank.Approval, schedule, $"Needs approval by {deadline:u}.", new("Review", page))
            {
                WhoPage = page,
                Detail = run.Reboots ?? (run.AskedFor is [_, ..] names && names.Count == machines
                    ? $"For {string.Join(", ", names)}."
                    : $"For {Wording.Count(machines, "machine")}."),
                Alert = Take(alert => alert.Key == $"{Approval}/{run.Id}"),
            };
        }
    }

    private Need OfSilent(AgentRow machine)
    {
        var page = PageLinks.ToMachine(machine);
        return new(NeedRank.Error, AgentRow.NameOf(machine), "Does not report.", new("See the machine", page))
        {
            WhoPage = page,
            Detail = machine.LastSeen is { } seen ? $"Last seen: {seen:u}." : "It has never reported.",
            Cure = AlertKind.Of("node-offline").Cure,
            Alert = Take(alert => alert.Kind is "node-offline" && alert.Machine == machine.Id),
        };
    }

    // A failed rollback sends a notification, but leaves no open alert and no failure on its machine.
    private IEnumerable<Need> ListFailedRollbacks()
    {
        foreach (var rollback in facts.Rollbacks.DistinctBy(task => task.Target).Where(task => task.Status is OperationStatus.Failed))
        {
            yield return new(NeedRank.Error, rollback.Name, "Rollback failed.", new("See why", $"/operations/{rollback.Id}"))
            {
                Detail = rollback.Failure?.Message,
                Operation = rollback.Id.Value,
                Alert = Take(alert => alert.Operation == rollback.Id.Value),
            };
        }
    }

    private Need OfFailed(AgentRow machine)
    {
        var failure = machine.UpdateFailure ?? new(string.Empty, string.Empty);
        var isInstallation = machine.InstallFailure == failure;
        var row = FailureNeeds.Of(machine.Id, AgentRow.NameOf(machine), failure, machine.UpdateOperation, facts);
        if (machine is HostRow && row.Rank is NeedRank.Unhealthy)
        {
            // Its guests are still running, so it is not down. It also has no snapshot.
            row = row with { Rank = NeedRank.Error, Cure = "Fix the cause, or open its page to revert the update or accept its state." };
        }

        if (!isInstallation)
        {
            row = FailureNeeds.WithCheckAgain(row, machine, failure, facts.Rights);
        }

        var same = Take(alert => alert.Machine == machine.Id && alert.Code == failure.Code);
        if (JobCode.IsUnhealthy(failure.Code))
        {
            row = row with { Cure = same?.Advice ?? row.Cure };
        }

        if (failure.Code is JobCode.NoProtection)
        {
            var warning = Take(alert => alert.Machine == machine.Id && alert.Kind is ProtectionAlerts.Kind);
            same ??= warning;
        }

        if (same?.Quiet is QuietReason.WillRetry)
        {
            row = row with { Rank = NeedRank.Information };
        }

        same ??= Take(alert => alert.Kind is "unchecked" && IsAboutFailed(alert, machine));
        return row with { WhoPage = PageLinks.ToMachine(machine), Alert = same };
    }

    // One such alert names several machines. It has nothing more to say when each of them has a row.
    private bool IsAboutFailed(Alert alert, AgentRow machine)
    {
        var names = AlertNeeds.NamesIn(alert);
        var neighbours = facts.Failed.Where(other => other.ProxmoxCluster == machine.ProxmoxCluster).Select(AgentRow.NameOf);
        return AlertNeeds.IsIn(alert, machine) && names.Contains(AgentRow.NameOf(machine)) && !names.Except(neighbours).Any();
    }
}
