using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>Decides what is probed on a copy, and what the results mean. It does no I/O.</summary>
internal static class RehearsalVerdict
{
    public const string NeedsNetwork = "it needs a network, and the copy has none";

    /// <summary>The most probes in one list of a report.</summary>
    public const int MostProbes = 200;

    private const int MostNamed = 5;

    /// <summary>
    /// The protection for the probes of a copy. It has no address, which is the original's: each connection, also for a public name, goes
    /// to the loopback interface inside the copy.
    /// </summary>
    public static ProtectionOrder OrderForCopy(ProtectionOrder order)
    {
        var policy = order.Policy with { Ignore = [.. order.Policy.Ignore ?? [], $"{CheckId.NameResolution}", $"{CheckId.DefaultRoute}"] };
        return new(policy, order.Owner);
    }

    /// <summary>Lists what the rehearsal says nothing about, each with its reason.</summary>
    /// <param name="job">The rehearsal.</param>
    /// <param name="original">The probes of the original.</param>
    /// <param name="before">The probes of the copy before the update.</param>
    public static ProbeResult[] NotTried(PatchJob job, IReadOnlyList<ProbeResult> original, IReadOnlyList<ProbeResult> before)
    {
        // These first, so that a long list does not lose them.
        var all = Missed(job, original, before).ToList();
        if (job.CommandBefore is not null)
        {
            all.Add(new("command before the update", "it is not run on a copy"));
        }

        if (job.CommandAfter is not null)
        {
            all.Add(new("command after the update", "it is not run on a copy"));
        }

        if (job.Protection is { Address: { } address, Policy.Probes: { } probes } && probes.Any(probe => probe.Command is null))
        {
            all.Add(new($"connections to {PlainText.Of(address, 60)}", "the original would answer, so the copy is asked at localhost"));
        }

        all.AddRange(original.Concat(before).Where(IsOfNetwork).Select(probe => new ProbeResult(probe.Name, NeedsNetwork)));
        var down = before.Where(probe => probe.Problem is not null);
        all.AddRange(down.Select(probe => new ProbeResult(probe.Name, $"it failed on the copy before the update: {probe.Problem}")));
        var missing = Expected(original).Where(probe => !before.Any(ofCopy => ofCopy.Name == probe.Name));
        all.AddRange(missing.Select(probe => new ProbeResult(probe.Name, "the original has it, and the copy did not before the update")));
        var counted = all.Where(probe => job.Protection?.Policy.Ignores(probe.Name) is not true);
        return [.. counted.DistinctBy(probe => probe.Name).Take(MostProbes)];
    }

    /// <summary>Warns that the rehearsal is only partial; null when all that works in the original has worked on the copy.</summary>
    public static string? Warning(PatchJob job, IReadOnlyList<ProbeResult> original, IReadOnlyList<ProbeResult> before)
    {
        var names = Missed(job, original, before).Select(probe => probe.Name).ToArray();
        if (names is [])
        {
            return null;
        }

        return $"partly tried: {Wording.FirstOf(names, MostNamed)} did not work on the copy before the update";
    }

    /// <summary>The probes of the original that its copy should pass once it has booted.</summary>
    public static ProbeResult[] Expected(IReadOnlyList<ProbeResult> original) =>
        [.. original.Where(probe => probe is { Problem: null, Kind: null } && !IsOfNetwork(probe))];

    /// <summary>Says why the rehearsal has failed; null when it has passed.</summary>
    /// <param name="installation">How the installation on the copy has ended.</param>
    /// <param name="document">What its script has printed.</param>
    /// <param name="failed">The probes that are worse than before.</param>
    public static Cause? Failure(JobEnd installation, string document, IReadOnlyList<ProbeResult> failed)
    {
        if (UpdateRuns.NeverBegan(installation) || installation.Outcome is JobOutcome.Interrupted)
        {
            return new(JobCode.NoCopy, $"the installation on the copy did not run to its end: {installation.Detail}");
        }

        if (installation.Outcome is not JobOutcome.Succeeded)
        {
            var reason = PlainText.Of(StageResult.Error(document) ?? installation.Detail ?? "no reason is known", 1000);
            return new(JobCode.RehearsalFailed, $"the installation failed on the copy: {reason}");
        }

        if (failed is not [])
        {
            return new(JobCode.RehearsalFailed, $"the copy failed its health checks after the update: {CheckText.Summarize(failed)}");
        }

        if (RehearsalPlan.Of(document) is null or { Changes: 0 })
        {
            return new(JobCode.RehearsalFailed, "the script does not say that it has installed anything on the copy");
        }

        return null;
    }

    // What starts on demand may be absent from a copy that has just booted, so that counts only when it fails there.
    private static IEnumerable<ProbeResult> Missed(PatchJob job, IReadOnlyList<ProbeResult> original, IReadOnlyList<ProbeResult> before)
    {
        foreach (var probe in original.Where(probe => probe.Problem is null && !IsOfNetwork(probe) && !SetsUpNetwork(probe)))
        {
            if (job.Protection?.Policy.Ignores(probe.Name) is true)
            {
                continue;
            }

            var ofCopy = before.FirstOrDefault(other => other.Name == probe.Name);
            if (ofCopy is { Problem: { } problem })
            {
                yield return new(probe.Name, $"{RehearsalReport.OnlyInOriginal}: {problem}");
            }
            else if (ofCopy is null && (probe.Kind is null || probe.IsManual))
            {
                yield return new(probe.Name, RehearsalReport.OnlyInOriginal);
            }
        }
    }

    // These fail on each copy that waits for a carrier or for DHCP.
    private static bool SetsUpNetwork(ProbeResult probe) =>
        probe.ToCheck().Id.Service is { } service && ServiceNames.Match(service, ["networking", "ifup", "*-wait-online"]);

    private static bool IsOfNetwork(ProbeResult probe) =>
        probe.ToCheck().Id.Type is CheckType.NameResolution or CheckType.DefaultRoute or CheckType.Address or CheckType.Route
            or CheckType.DnsLookup;
}
