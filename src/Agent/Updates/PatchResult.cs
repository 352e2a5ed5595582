using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>What an update did to its guest's packages.</summary>
internal enum PatchEffect
{
    /// <summary>It changed none for sure.</summary>
    Nothing,

    /// <summary>It changed none, and has restarted services or tried to.</summary>
    Restarted,

    /// <summary>It failed, and names no package that it installed.</summary>
    Tried,

    /// <summary>It changed some, or may have.</summary>
    Changed,

    /// <summary>It ended in the middle of changing them.</summary>
    Broken,
}

/// <summary>Reads from a script's result what protection needs to know.</summary>
internal static class PatchResult
{
    public static PatchEffect Of(PatchJob job, JobReport report)
    {
        var effect = Of(report);
        if (job.RestartServices is { Alone: true } && effect is not PatchEffect.Nothing)
        {
            return PatchEffect.Restarted; // however it has ended
        }

        if (job.IsOfRelease)
        {
            return OfUpgrade(report, effect);
        }

        // The script of an image or application says what it has done in a document. Without one it may have stopped anywhere.
        var isOfApplications = job.HasStages || job.Applications is not null;
        var hasRun = report.Code is JobCode.Killed or JobCode.Timeout or JobCode.ScriptFailed;
        var wasKilledForCancel = report.Outcome is JobOutcome.Cancelled && effect is PatchEffect.Changed && SaidEffect(report) is null;
        var isCutOff = wasKilledForCancel || (effect is PatchEffect.Tried && hasRun);
        if (isOfApplications && isCutOff && Member(report, "error") is null)
        {
            return PatchEffect.Broken;
        }

        return effect;
    }

    public static PatchEffect Of(JobReport report) => report switch
    {
        { StartedAt: null } or { Code: JobCode.NotStarted or JobCode.NeverRan or JobCode.ContainerNotRunning } => PatchEffect.Nothing,
        { Code: JobCode.NoShell } => PatchEffect.Nothing,
        { Outcome: JobOutcome.Interrupted } => PatchEffect.Broken,
        _ when SaidEffect(report) is { } said => said,
        _ when HasOnlyRestarted(report) => PatchEffect.Restarted,
        { Outcome: JobOutcome.Succeeded } when Count(report, "packages") + Count(report, "removed") is 0 => PatchEffect.Nothing,
        { Outcome: JobOutcome.Failed } when Count(report, "packages") > 0 && Count(report, "failed") > 0 => PatchEffect.Broken,
        { Outcome: JobOutcome.Failed } when Count(report, "packages") is null or 0 => PatchEffect.Tried,
        _ => PatchEffect.Changed,
    };

    // A release upgrade that has not succeeded is half done, unless its script says otherwise.
    private static PatchEffect OfUpgrade(JobReport report, PatchEffect effect)
    {
        if (report.Outcome is JobOutcome.Succeeded)
        {
            return effect is PatchEffect.Nothing or PatchEffect.Broken ? effect : PatchEffect.Changed;
        }

        var code = Member(report, "error") is { } error ? LenientJson.Text(error, "code") : null;
        var isRefused = SaidEffect(report) is null && code is JobCode.UpgradeBlocked or "plan-changed";
        return effect is PatchEffect.Nothing || isRefused ? PatchEffect.Nothing : PatchEffect.Broken;
    }

    // The lists of an application's script prove nothing: its command may change much, and leave the version as it was.
    private static PatchEffect? SaidEffect(JobReport report) => Member(report, "effect") switch
    {
        { ValueKind: JsonValueKind.String } said when said.ValueEquals("nothing") => PatchEffect.Nothing,
        { ValueKind: JsonValueKind.String } said when said.ValueEquals("changed") => PatchEffect.Changed,
        { ValueKind: JsonValueKind.String } said when said.ValueEquals("broken") => PatchEffect.Broken,
        _ => null,
    };

    private static bool HasOnlyRestarted(JobReport report) => Count(report, "packages") + Count(report, "removed") is 0
        && (Count(report, "services_restarted") > 0 || Count(report, "services_failed") > 0);

    private static int? Count(JobReport report, string list) =>
        Member(report, list) is { ValueKind: JsonValueKind.Array } all ? all.GetArrayLength() : null;

    private static JsonElement? Member(JobReport report, string name)
    {
        try
        {
            using var document = JsonDocument.Parse(report.StandardOutput);
            return LenientJson.Property(document.RootElement, name)?.Clone();
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }
}
