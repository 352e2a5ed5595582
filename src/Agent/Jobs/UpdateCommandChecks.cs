using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>What the commands before and after an update must satisfy.</summary>
internal static class UpdateCommandChecks
{
    /// <summary>Says what is wrong with them; null when nothing is.</summary>
    public static string? Wrong(PatchJob job)
    {
        if (job is { CommandBefore: null, CommandAfter: null })
        {
            return null;
        }

        if (job is { Mode: PatchMode.DryRun } or { RestartServices.Alone: true })
        {
            return "commands run before and after an installation only";
        }

        if ((job.CommandBefore?.Problem() ?? job.CommandAfter?.Problem()) is var (field, cure))
        {
            return $"a command before or after the update, {field}: {cure}";
        }

        return null;
    }
}
