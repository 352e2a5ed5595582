using NannyOrleans.Contracts.Attention;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Attention;

/// <summary>Makes a row of an alert.</summary>
internal static class AlertNeeds
{
    /// <summary>The most machines to read with <see cref="BuildMachineFilter"/>, allowing for equal names in several clusters.</summary>
    public const int MostMachines = 4 * MostNamed;

    private const int MostNamed = 25;
    private const string SchedulePages = "/schedules/";

    /// <summary>Creates the row.</summary>
    public static Need Of(Alert alert, NeedFacts facts)
    {
        alert = StoredAlerts.AddFields(alert);
        var row = new Need(RankOf(alert), "This server", AsSentence(alert.Text), HelpOf(alert))
        {
            Alert = alert,
            Cure = alert.Cure,
            Operation = alert.Operation,
        };
        if (alert.Page.StartsWith(SchedulePages, StringComparison.Ordinal))
        {
            var schedule = Uri.UnescapeDataString(alert.Page[SchedulePages.Length..]);
            return row with { Who = schedule, WhoPage = alert.Page, Cause = AsSentence(alert.Cause!) };
        }

        if (IsOfRelease(alert))
        {
            row = row with { Help = UpgradeLinks.ForSeveral(alert.Cause!) ?? row.Help };
        }

        if (facts.Machines.Where(machine => IsAbout(alert, machine)).ToArray() is [var only])
        {
            return OfMachine(row, only, facts);
        }

        if (alert.ClusterName is { } cluster)
        {
            var cause = AsSentence(After($"{cluster}: ", alert.Text), beginsWithName: alert.Machine is not null);
            return row with { Who = cluster, WhoPage = $"/clusters/{alert.Cluster}", Cause = cause };
        }

        return alert.Cluster is null ? row : row with { Who = alert.Cluster.Value.IsMachine ? "A machine" : "A cluster" };
    }

    /// <summary>
    /// Builds the filter for the machines that the first alerts are about; null for none. The rows of other alerts name their cluster.
    /// </summary>
    public static string? BuildMachineFilter(IEnumerable<Alert> alerts)
    {
        var tests = alerts.Select(TestFor).OfType<string>().Distinct().Take(MostNamed).ToList();
        while (Filter().Length > AgentFilter.MaxLength)
        {
            tests.RemoveAt(tests.Count - 1);
        }

        return tests is [] ? null : Filter();

        string Filter() => $"verdict!=null&&({string.Join("||", tests)})";

        static string? TestFor(Alert alert)
        {
            if (alert.Machine is { } id)
            {
                return $"id=={AgentFilter.Quote(id)}";
            }

            return NamesIn(alert) is [var name] ? $"name=={AgentFilter.Quote(name)}" : null;
        }
    }

    /// <summary>The machines that an alert lists; empty for another alert.</summary>
    public static IReadOnlyList<string> NamesIn(Alert alert) => StoredAlerts.AddFields(alert).MachineNames ?? [];

    /// <summary>True when a machine is in the alert's cluster, or both are in none.</summary>
    public static bool IsIn(Alert alert, AgentRow machine) =>
        StoredAlerts.AddFields(alert).ClusterName == (machine is MachineRow ? null : machine.ProxmoxCluster);

    /// <summary>Makes a sentence of a part of one. A name keeps its spelling.</summary>
    public static string AsSentence(string text, bool beginsWithName = false)
    {
        if (text.Trim().TrimEnd('.', ',') is not [var first, .. var rest])
        {
            return string.Empty;
        }

        return $"{(beginsWithName ? first : char.ToUpperInvariant(first))}{rest}.";
    }

    private static bool IsOfRelease(Alert alert) =>
        alert is { Kind: VerdictAlerts.ReleaseEnded or VerdictAlerts.ReleaseEnds, EndedAt: null };

    private static bool IsAbout(Alert alert, AgentRow machine)
    {
        if (alert.Machine is not null)
        {
            return alert.Machine == machine.Id;
        }

        return NamesIn(alert) is [var name] && name == AgentRow.NameOf(machine) && IsIn(alert, machine);
    }

    private static Need OfMachine(Need row, AgentRow machine, NeedFacts facts)
    {
        var alert = row.Alert!;
        var cause = alert.Cause!;
        var name = AgentRow.NameOf(machine);
        var page = PageLinks.ToMachine(machine);
        row = row with { Who = name, WhoPage = page };
        if (alert.Machine is null)
        {
            var help = alert.Kind is AlertKind.Exploited ? row.Help : new("See the machine", page);
            if (IsOfRelease(alert))
            {
                var detail = machine is GuestRow { UpgradeTo: not null } ? null : UpgradeLinks.WhyNot(machine);
                return row with { Cause = AsSentence(cause), Help = UpgradeLinks.For(machine) ?? help, Detail = detail };
            }

            return row with { Cause = AsSentence(cause), Help = help };
        }

        var rest = After($"{name} ", After($"{name}: ", cause));
        if (alert is { Code: JobCode.RolledBack or JobCode.Reverted, EndedAt: null })
        {
            var message = After($"{FailureAdvice.Of(alert.Code).Cause}: ", rest);
            return FailureNeeds.Of(machine.Id, name, new(alert.Code, message), alert.Operation, facts) with
            {
                Alert = alert,
                Rank = row.Rank,
            };
        }

        return row with { Cause = AsSentence(rest) };
    }

    private static string After(string start, string text) =>
        text.StartsWith(start, StringComparison.Ordinal) ? text[start.Length..] : text;

    private static NeedRank RankOf(Alert alert) => alert switch
    {
        { IsInformation: true } => NeedRank.Information,
        { Kind: "approval" } => NeedRank.Approval,
        { Kind: "campaign-halted" } => NeedRank.Halted,
        { Kind: AlertKind.Exploited } => NeedRank.Exploited,
        { Severity: AlertLevel.Warning } => NeedRank.Warning,
        _ => NeedRank.Error,
    };

    private static NeedHelp? HelpOf(Alert alert) => alert switch
    {
        { Page: "/alerts" } => null,
        { Kind: ProtectionAlerts.Kind } or { Code: JobCode.NoProtection, Machine: not null } =>
            new("Choose protection", $"/agents/{Uri.EscapeDataString(alert.Machine ?? string.Empty)}"),
        { Kind: "approval" } => new("Review", alert.Page),
        { Kind: AlertKind.NextBoot } when alert.Page.StartsWith("/campaigns", StringComparison.Ordinal) =>
            new("Remove the kernel…", alert.Page),
        { Kind: VerdictAlerts.ReleaseEnded or VerdictAlerts.ReleaseEnds } => new("See machines", "/guests?state=release"),
        { Kind: VerdictAlerts.RestartNeeded } => new("See machines", "/guests?state=restart"),
        { Kind: AlertKind.Exploited, Cves: [var only] } => new("See the fix", PageLinks.ToVulnerability(only)),
        { Kind: AlertKind.Exploited } => new("See the fix", "/vulnerabilities?state=exploited"),
        { Kind: "unchecked" } => new("See machines", "/guests?state=unknown"),
        { Kind: "overdue", IsRepeat: true } => new("Review holds", "/exceptions"),
        { Kind: "overdue" } => new("See updates", "/updates"),
        { Kind: AlertKind.LongPause, Cluster: null } => new("See schedules", alert.Page),
        { Kind: AlertKind.LongPause } => new("Resume or end", alert.Page),
        _ => new(WordsFor(alert.Page), alert.Page),
    };

    private static string WordsFor(string page) => page.Split('/', '?').ElementAtOrDefault(1) switch
    {
        "operations" or "campaigns" => "See why",
        "agents" => "See the machine",
        "clusters" => "See the cluster",
        "schedules" => "See the schedule",
        "compliance" => "See machines",
        "freezes" => "See freezes",
        "notifications" => "See the target",
        "settings" => "See settings",
        _ => "See details",
    };
}
