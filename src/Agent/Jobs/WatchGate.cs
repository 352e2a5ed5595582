using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>The one place where <c>watch_only</c> is decided. Each job passes it at its turn, also one from the journal.</summary>
internal static class WatchGate
{
    /// <summary>The end of a job that does not pass.</summary>
    public static readonly Cause Refusal = new(
        JobCode.WatchOnly,
        $"this agent only watches, and runs only its own checks. To end that, run on its machine: {WatchOnly.EndLine}");

    /// <summary>Gives the job that is run in place of the one that came; null when that is refused.</summary>
    public static Job? Pass(Job job, JournalEntry entry)
    {
        if (WithOwnScript(WatchOnly.Admit(job)) is { } admitted)
        {
            return admitted;
        }

        // Only an agent without the key can have begun it. Stopping half-way would leave a guest locked, moved or half rolled back.
        var hasBegun = entry.Started is not null || entry.HasSteps || entry.WasStopped;
        return hasBegun ? job : null;
    }

    // The server chooses a name, and never the text.
    private static Job? WithOwnScript(Job? job)
    {
        if (job is not PatchJob check)
        {
            return job;
        }

        return BuiltInScripts.Reference(check.Script.Name) is { } own ? check with { Script = own } : null;
    }
}
