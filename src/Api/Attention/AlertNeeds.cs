using NannyOrleans.Contracts.Attention;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Attention;

/// <summary>Makes a row of an alert. Its text is one line for a message, such as <c>home: pve1 does not report</c>.</summary>
internal static class AlertNeeds
{
    /// <summary>The most machines to read with <see cref="BuildMachineFilter"/>, allowing for equal names in several clusters.</summary>
    public const int MostMachines = 4 * MostNamed;

    private const int MostNamed = 25;
    private const string SchedulePages = "/schedules/";
    private const string BeforeNames = " on ";

    /// <summary>The row. A text of another form than expected is shown whole.</summary>
    public static Need Of(Alert alert, NeedFacts facts)
    {
        var row = new Need(RankOf(alert), "This server", AsSentence(alert.Text), HelpOf(alert))
        {
            Alert = alert,
            Cure = alert.Cure,
            Operation = alert.Operation,
        };
        if (alert.Page.StartsWith(SchedulePages, StringComparison.Ordinal))
        {
            var schedule = Uri.UnescapeDataString(alert.Page[SchedulePages.Length..]);
            return row with { Who = schedule, WhoPage = alert.Page, Cause = AsSentence(After($"Schedule {schedule} ", alert.Text)) };
        }

        var (cluster, text) = Split(alert);
        if (IsOfRelease(alert))
        {
            row = row with { Help = UpgradeLinks.ForSeveral(text) ?? row.Help };
        }

        if (facts.Machines.Where(machine => IsAbout(alert, machine)).ToArray() is [var only])
        {
            return OfMachine(row, text, only, facts);
        }

        if (cluster is not null)
        {
            var cause = AsSentence(text, beginsWithName: alert.Machine is not null);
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

    /// <summary>The machines that an alert about several names at its end; empty for another alert.</summary>
    public static string[] NamesIn(Alert alert)
    {
        var start = alert.Text.LastIndexOf(BeforeNames, StringComparison.Ordinal);
        var isAboutSeveral = alert.Count is not null || alert.Kind is "unchecked";
        return isAboutSeveral && start >= 0 ? alert.Text[(start + BeforeNames.Length)..].Split(", ") : [];
    }

    /// <summary>True when a machine is in the alert's cluster, or both are in none.</summary>
    public static bool IsIn(Alert alert, AgentRow machine) =>
        Split(alert).Cluster == (machine is MachineRow ? null : machine.ProxmoxCluster);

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

    private static Need OfMachine(Need row, string text, AgentRow machine, NeedFacts facts)
    {
        var alert = row.Alert!;
        var name = AgentRow.NameOf(machine);
        var page = PageLinks.ToMachine(machine);
        row = row with { Who = name, WhoPage = page };
        if (alert.Machine is null)
        {
            var cause = text[..Math.Max(0, text.LastIndexOf(BeforeNames, StringComparison.Ordinal))];
            var help = alert.Kind is AlertKind.Exploited ? row.Help : new("See the machine", page);
            if (IsOfRelease(alert))
            {
                var detail = machine is GuestRow { UpgradeTo: not null } ? null : UpgradeLinks.WhyNot(machine);
                return row with { Cause = AsSentence(cause), Help = UpgradeLinks.For(machine) ?? help, Detail = detail };
            }

            return row with { Cause = AsSentence(cause), Help = help };
        }

        var rest = After($"{name} ", After($"{name}: ", text));
        if (alert is { Code: JobCode.RolledBack or JobCode.Reverted, EndedAt: null })
        {
            var message = After($"{FailureAdvice.Of(alert.Code).Cause}: ", rest);
            return FailureNeeds.Of(machine.Id, name, new(alert.Code, message), alert.Operation, facts) with { Alert = alert };
        }

        return row with { Cause = AsSentence(rest) };
    }

    private static (string? Cluster, string Text) Split(Alert alert)
    {
        var end = alert.Text.IndexOf(": ", StringComparison.Ordinal);
        if (alert.Cluster is not { IsMachine: false } || end < 0)
        {
            return (null, alert.Text);
        }

        return (alert.Text[..end], alert.Text[(end + 2)..]);
    }

    private static string After(string start, string text) =>
        text.StartsWith(start, StringComparison.Ordinal) ? text[start.Length..] : text;

    private static NeedRank RankOf(Alert alert) => alert switch
    {
        { Severity: AlertLevel.Info } => NeedRank.Information,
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
        { Kind: VerdictAlerts.ReleaseEnded or VerdictAlerts.ReleaseEnds } => new("See machines", "/guests?state=release"),
        { Kind: VerdictAlerts.RestartNeeded } => new("See machines", "/guests?state=restart"),
        { Kind: AlertKind.Exploited, Cves: [var only] } => new("See the fix", PageLinks.ToVulnerability(only)),
        { Kind: AlertKind.Exploited } => new("See the fix", "/vulnerabilities?state=exploited"),
        { Kind: "unchecked" } => new("See machines", "/guests?state=unknown"),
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
