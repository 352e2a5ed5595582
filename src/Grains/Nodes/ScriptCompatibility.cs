using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>
/// Keeps jobs runnable across a server upgrade. A job names its script by hash, and the agent fetches it from its API process, which has
/// only the scripts of its own release.
/// </summary>
internal sealed class ScriptCompatibility(AgentConnection connection, PatchSettings settings)
{
    /// <summary>True if the agent can't fetch a job's script until it connects to an upgraded API process.</summary>
    public bool NeedsNewerApi(Job job) =>
        connection.Online is { ApiLevel: < FeatureLevel.Own }
        && job is PatchJob patch
        && ScriptCatalogue.Find(patch.Script.Name)?.Reference.Sha256 == patch.Script.Sha256;

    public bool CanSendUnchanged(OutboxEntry entry) => !NeedsNewerApi(entry.Job) && ReferenceEquals(UseCurrentScript(entry), entry);

    /// <summary>Gives this release's script to a job that has waited through an upgrade.</summary>
    public OutboxEntry UseCurrentScript(OutboxEntry entry)
    {
        if (connection.Online is not { ApiLevel: >= FeatureLevel.Own }
            || entry.Job is not PatchJob { Script.Signer: ScriptSigner.Catalogue } job)
        {
            return entry;
        }

        if (ScriptCatalogue.Find(job.Script.Name)?.Reference is not { } current)
        {
            return entry;
        }

        // The upgrade may also have brought another signing key.
        if (current.Sha256 == job.Script.Sha256 && !settings.Keys.LacksReleaseSignature(job.Script))
        {
            return entry;
        }

        var signed = settings.Keys.Sign(current, ScriptSigner.Catalogue);
        return entry with { Job = job with { Script = signed }, Operation = entry.Operation with { Script = signed } };
    }
}
