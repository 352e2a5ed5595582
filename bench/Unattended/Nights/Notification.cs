namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>An email or webhook call about a problem or its end.</summary>
/// <param name="Title">Its subject.</param>
/// <param name="IsRecovery">True if it only says that a problem is resolved.</param>
/// <param name="IsDelivered">False if it was still to be sent when the night ended.</param>
internal sealed record Notification(string Title, bool IsRecovery = false, bool IsDelivered = true)
{
    public override string ToString() =>
        $"{(IsRecovery ? "recovery" : "notification")}{(IsDelivered ? "" : " still to be sent")}: {Title.ReplaceLineEndings(" ")}";
}
