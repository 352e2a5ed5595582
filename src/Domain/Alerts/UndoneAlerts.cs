using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Alerts;

/// <summary>The alert of an update that was undone says which of its packages are held, for as long as they are.</summary>
public static class UndoneAlerts
{
    // An alert's text is cut at 400 characters, and the sentence on holds must stay whole.
    private const int LongestCause = 360;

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
        var noun = UpdateSourceKind.Of(alert.Source).ItemNoun;
        var sentence = held switch
        {
            [] => null,
            [ReleaseStep.Item] => "The release upgrade is held.",
            _ when held.Any(name => name.EndsWith('*')) => $"All {noun}s are held.",
            [_] => $"1 {noun} is held.",
            var names => $"{names.Length} {noun}s are held.",
        };
        alert = StoredAlerts.AddFields(alert);
        var text = (alert with { Text = alert.Cause! }).AddClusterName(alert.ClusterName).Text;
        var holdsEverything = held.Any(name => name.EndsWith('*'));
        var advice = held is [ReleaseStep.Item] ? UpgradeRepairs.TryAgain : null;
        return alert with
        {
            Text = sentence is null ? text : $"{Message.Line(text, LongestCause)} {sentence}",
            HeldCount = held.Length,
            Advice = holdsEverything ? $"Find the cause and release the hold, because no {noun} is updated until then." : advice,

            // No newer version ends these two holds, so the owner has to.
            Quiet = holdsEverything || advice is not null || alert.StillFails ? null : QuietReason.Repaired,
        };
    }

    private static bool IsOfEarlierRollback(ExceptionRecord hold, Alert alert) =>
        hold.IsOfRollback && hold.AgentId == alert.Machine
        && hold.PackageNames.All(name => name is not ReleaseStep.Item && SourcePatterns.Reaches(name, alert.Source ?? SourceName.Packages));
}
