using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

// A job names its script by hash. The agent fetches it from its API process, which has only the scripts of its own release.
internal sealed partial class NodeGrain
{
    /// <summary>True for a job whose script the agent can't fetch yet. It is assigned when a new API process has the agent.</summary>
    private bool WaitsForNewerApi(Job job) =>
        Online is { ApiLevel: < FeatureLevel.Own }
        && job is PatchJob patch
        && ScriptCatalogue.Find(patch.Script.Name)?.Reference.Sha256 == patch.Script.Sha256;

    private bool NamesPresentScript(OutboxEntry entry) => !WaitsForNewerApi(entry.Job) && ReferenceEquals(WithPresentScript(entry), entry);

    /// <summary>Gives a job that has waited through an upgrade the script of this release.</summary>
    private OutboxEntry WithPresentScript(OutboxEntry entry)
    {
        if (Online is not { ApiLevel: >= FeatureLevel.Own } || entry.Job is not PatchJob { Script.Signer: ScriptSigner.Catalogue } job)
        {
            return entry;
        }

        if (ScriptCatalogue.Find(job.Script.Name)?.Reference is not { } present || present.Sha256 == job.Script.Sha256)
        {
            return entry;
        }

        var signed = settings.Keys.Sign(present, ScriptSigner.Catalogue);
        return entry with { Job = job with { Script = signed }, Operation = entry.Operation with { Script = signed } };
    }
}
