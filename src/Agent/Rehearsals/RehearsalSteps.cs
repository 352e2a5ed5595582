using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>The steps of a rehearsal, by the titles that a person sees.</summary>
internal static class RehearsalSteps
{
    public const string Download = "Plan and download";
    public const string Copy = "Make the copy";
    public const string Start = "Start and check the copy";
    public const string Install = "Install on the copy";
    public const string Restart = "Reboot the copy";
    public const string Probe = "Check the copy again";
    public const string Remove = "Remove the copy";

    /// <summary>All steps of a job, in order.</summary>
    public static string[] Of(PatchJob job) =>
        job.IsOfRelease ? [Download, Copy, Start, Install, Restart, Probe, Remove] : [Download, Copy, Start, Install, Probe, Remove];

    /// <summary>The job as one run of its script: a dry run in the original, without the commands around an update.</summary>
    public static PatchGuest OneRun(PatchGuest job) =>
        job with { Rehearse = false, PauseHa = false, StartStopped = false, HasStages = false, CommandBefore = null, CommandAfter = null };
}
