using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Judges a look at a guest some time after its update. Only what the update had touched or broken counts by then.</summary>
internal static class LaterVerdict
{
    /// <summary>Lists the probes in question that are worse than before the update.</summary>
    public static ProbeOutcome Of(ProtectionOrder order, GuestLook look)
    {
        var before = order.Before ?? [];
        var asked = order.Look!;
        var steadyAfter = order.Policy.LookAgainAfter();
        var findings = new ProbeFindings(before, look, booted: false, steadyAfter) { Ignored = order.Policy.Ignore ?? [] }.All();
        if (findings is [{ Probe.Name: ProbeResult.Guest } silent])
        {
            return ProbeOutcome.Of([silent with { Weight = Weight.Doubt }]); // somebody may be restarting it
        }

        findings.RemoveAll(finding => !IsInQuestion(finding.Probe.Name, order) || order.Policy.Ignores(finding.Probe.Name));
        findings.RemoveAll(finding => WasDeleted(finding.Probe));
        if (!findings.Exists(finding => finding.Weight is Weight.Evidence && !IsOfSite(finding)))
        {
            // It has answered after the update. What is behind it may be another machine, which has its own update now.
            findings = findings.ConvertAll(finding => finding.Weight is Weight.Evidence ? finding with { Weight = Weight.Doubt } : finding);
        }

        findings.AddRange(asked.Probes.Select(name => OfStart(name, order, look)).OfType<Finding>());
        if (asked.Probes.FirstOrDefault(name => name is ProbeResult.Application or "release upgrade") is { } broken)
        {
            // The probes have passed while it was broken, so they can't show that it is well.
            var unfinished = "its update did not finish; check it, then accept or roll back";
            findings.Add(new(new(broken, unfinished), Weight.Doubt));
        }

        if (findings is not [] || !asked.IsWorse)
        {
            return ProbeOutcome.Of(findings);
        }

        // Whoever starts a service that dies after a minute sees it run, too.
        foreach (var name in asked.Probes.Where(name => !order.Policy.Ignores(name)))
        {
            if (look.Units.GetValueOrDefault(name)?.Age < steadyAfter)
            {
                findings.Add(new(new(name, "it has only just started"), Weight.Starting));
            }
        }

        return ProbeOutcome.Of(findings);
    }

    private static bool IsOfSite(Finding finding) =>
        ProbeFindings.IsOfAnswer(finding.Probe) && finding.Probe.Name is not ProbeResult.NameServer;

    // A service that would not start was left running. Only a new start shows that it can; a person may also stop it for good.
    private static Finding? OfStart(string name, ProtectionOrder order, GuestLook look)
    {
        if (ProbeResult.UnitOfStart(name) is not { } unitName || order.Policy.Ignores(name) || order.Policy.Ignores(unitName))
        {
            return null;
        }

        if (look.Units.GetValueOrDefault(unitName) is not { } unit)
        {
            return null;
        }

        if (unit.HasFailed)
        {
            return new(new(name, $"failed: {unit.Result}"), Weight.Doubt);
        }

        var old = order.Before?.FirstOrDefault(probe => probe.Name == unitName);
        if (unit.Runs && old is not null && !unit.IsStartedSince(old))
        {
            return new(new(name, "it has not been restarted since it failed its check"), Weight.Doubt);
        }

        return null;
    }

    // A configured probe always has a result, unless a person has taken it out of the protection.
    private static bool WasDeleted(ProbeResult probe) =>
        probe.Problem is ProbeFindings.Gone && !GuestLook.IsUnit(probe) && !GuestLook.IsPort(probe)
        && probe.Name is not (ProbeScript.Route or ProbeScript.Docker);

    private static bool IsInQuestion(string name, ProtectionOrder order)
    {
        var asked = order.Look!.Probes;

        // A guest that did not answer has shown nothing yet.
        if (asked.Contains(ProbeResult.Guest) || asked.Contains(name))
        {
            return true;
        }

        // Any service may be behind a site.
        if (AnswerProbes.IsAnswer(new(name)) || name is ProbeScript.Forwarding or ProbeScript.Forwarding6)
        {
            return true;
        }

        if (order.Before?.Any(probe => probe.Name == name && probe.Owner is { } owner && asked.Contains(owner)) is true)
        {
            return true;
        }

        return order.Policy.Probes?.Any(probe => probe.ToString() == name) is true;
    }
}
