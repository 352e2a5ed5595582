using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Judging;

/// <summary>Something true that an owner needs to hear, once.</summary>
/// <param name="What">Its name, which is the same for as long as it lasts. For a vulnerability, this is the CVE number.</param>
/// <param name="Topic">The topic of a claim about it.</param>
/// <param name="Machine">The machine that such a claim names; null when it need not name one.</param>
internal sealed record Cause(string What, Topic Topic, Machine? Machine = null)
{
    /// <summary>False for routine work that is left to the owner.</summary>
    public bool IsIncident => Topic is not (Topic.RebootRequired or Topic.Approval);

    public bool Matches(Claim claim) => claim.Topic == Topic
        && (Machine is null || claim.Machines.Contains(Machine))
        && (Topic is not Topic.Exploited || claim.Cves.Contains(What));
}
