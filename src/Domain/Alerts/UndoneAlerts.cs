using System.Text.RegularExpressions;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Alerts;

/// <summary>The alert of an update that was undone says which of its packages are held, for as long as they are.</summary>
public static partial class UndoneAlerts
{
    // An alert's text is cut at 400 characters, and the sentence on holds must stay whole.
    private const int LongestCause = 360;
    private const string UpgradeIsHeld = "The release upgrade is held.";

    /// <summary>Gives an alert the sentence on the holds as they are now. Any other kind of alert stays as it is.</summary>
    public static Alert WithHolds(Alert alert, IEnumerable<ExceptionRecord> holds, DateTimeOffset now)
    {
        if (!JobCode.IsUndone(alert.Code))
        {
            return alert;
        }

        // The hold of a rollback has the id of its task. A second rollback has the same alert, and a hold of its own.
        var own = holds.Where(hold => hold.Id.Value == alert.Operation || IsOfEarlierRollback(hold, alert));
        string[] held = [.. own.Where(hold => !hold.IsExpired(now)).SelectMany(hold => hold.PackageNames).Distinct()];
        var cause = HoldSentence().Replace(alert.Text, string.Empty);
        var noun = UpdateSourceKind.Of(alert.Source).ItemNoun;
        var sentence = held switch
        {
            [] => null,
            [ReleaseStep.Item] => UpgradeIsHeld,
            _ when held.Any(name => name.EndsWith('*')) => $"All {noun}s are held.",
            [_] => $"1 {noun} is held.",
            var names => $"{names.Length} {noun}s are held.",
        };
        return alert with { Text = sentence is null ? cause : $"{Message.Line(cause, LongestCause)} {sentence}" };
    }

    /// <summary>True when an alert says that packages are held.</summary>
    public static bool HasHolds(Alert alert) => JobCode.IsUndone(alert.Code) && HoldSentence().IsMatch(alert.Text);

    /// <summary>True when an alert says that a release upgrade is held. No newer version ends that.</summary>
    public static bool HoldsUpgrade(Alert alert) => HasHolds(alert) && alert.Text.EndsWith(UpgradeIsHeld, StringComparison.Ordinal);

    private static bool IsOfEarlierRollback(ExceptionRecord hold, Alert alert) =>
        hold.IsOfRollback && hold.AgentId == alert.Machine
        && hold.PackageNames.All(name => name is not ReleaseStep.Item && SourcePatterns.Reaches(name, alert.Source ?? SourceName.Packages));

    [GeneratedRegex(@" ((All|[0-9]{1,6}) [a-z]+|The release upgrade) (is|are) held\.$")]
    private static partial Regex HoldSentence();
}
