using System.Globalization;
using System.Text.RegularExpressions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Reads the alerts of earlier releases, which stored their cause, machines and holds only as text.</summary>
public static partial class StoredAlerts
{
    private const string SchedulePages = "/schedules/";
    private const string BeforeNames = " on ";

    /// <summary>Returns an alert that has a <see cref="Alert.Cause"/>. One that already has it is returned as it is.</summary>
    public static Alert AddFields(Alert alert)
    {
        if (alert.Cause is not null)
        {
            return alert;
        }

        if (alert.Page.StartsWith(SchedulePages, StringComparison.Ordinal))
        {
            var start = $"Schedule {Uri.UnescapeDataString(alert.Page[SchedulePages.Length..])} ";
            return alert with { Cause = alert.Text.StartsWith(start, StringComparison.Ordinal) ? alert.Text[start.Length..] : alert.Text };
        }

        var parts = alert.Text.Split(": ", 2);
        var hasCluster = alert.Cluster is { IsMachine: false } && parts.Length is 2;
        alert = alert with { ClusterName = hasCluster ? parts[0] : null, Cause = hasCluster ? parts[1] : alert.Text };
        return JobCode.IsUndone(alert.Code) ? ReadHolds(alert) : ReadMachines(alert);
    }

    private static Alert ReadHolds(Alert alert)
    {
        var sentence = HoldSentence().Match(alert.Cause!);
        if (!sentence.Success)
        {
            return alert;
        }

        var count = sentence.Groups["count"];
        return alert with
        {
            Cause = alert.Cause![..sentence.Index],
            HeldCount = count.Success ? int.Parse(count.Value, CultureInfo.InvariantCulture) : 1,
            Advice = sentence.Groups["upgrade"].Success ? UpgradeRepairs.TryAgain : null,
        };
    }

    private static Alert ReadMachines(Alert alert)
    {
        var start = alert.Cause!.LastIndexOf(BeforeNames, StringComparison.Ordinal);
        var listsMachines = alert.Count is not null || alert.Kind is "unchecked";
        if (!listsMachines || start < 0)
        {
            return alert;
        }

        return alert with { Cause = alert.Cause[..start], MachineNames = alert.Cause[(start + BeforeNames.Length)..].Split(", ") };
    }

    [GeneratedRegex(@" ((All|(?<count>[0-9]{1,6})) [a-z]+|(?<upgrade>The release upgrade)) (is|are) held\.$")]
    private static partial Regex HoldSentence();
}
