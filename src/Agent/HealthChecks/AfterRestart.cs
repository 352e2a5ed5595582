using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>What is special about the probes of a guest that has started again because its host was restarted.</summary>
internal static class AfterRestart
{
    /// <summary>True when a service waits for a password. No further look would change that.</summary>
    public static bool NeedsPerson(List<Finding> findings) => findings.Exists(finding => finding.Weight is Weight.Password);

    /// <summary>Adds the services that nothing has started, and gives time to a guest that is still booting.</summary>
    public static List<Finding> Weigh(List<Finding> found, IReadOnlyList<ProbeResult> before, GuestLook look)
    {
        if (found is [{ Probe.Name: ProbeResult.Guest }])
        {
            return found;
        }

        List<Finding> findings = [.. found, .. NotEnabled(before, look).ExceptBy(found.Select(NameOf), NameOf)];
        if (NeedsPerson(findings))
        {
            // A message names only the first few.
            return [.. findings.OrderByDescending(finding => finding.Weight is Weight.Password && GuestLook.IsUnit(finding.Probe))];
        }

        // Units start one after the other, and one that waits for its turn looks as if it were stopped.
        if (look.Units.Values.Any(unit => unit.IsStarting && !unit.TriggeredBy.Contains(".timer", StringComparison.Ordinal)))
        {
            return findings.ConvertAll(finding => finding with { Weight = Weight.Starting });
        }

        return findings;
    }

    private static string NameOf(Finding finding) => finding.Probe.Name;

    // A unit that is not enabled may be one that ends by itself. Its fixed port shows that somebody relied on it.
    private static IEnumerable<Finding> NotEnabled(IReadOnlyList<ProbeResult> before, GuestLook look)
    {
        var present = look.Probes.Select(probe => probe.Name).ToHashSet();
        var gone = before.Where(probe => probe.Problem is null && !present.Contains(probe.Name)).ToArray();
        foreach (var port in gone.Where(probe => GuestLook.IsPort(probe) && probe.Kind is null))
        {
            if (Array.Exists(gone, unit => unit.Name == port.Owner && unit.Kind is ProbeKind.OnDemand))
            {
                var service = port.Owner!["unit ".Length..];
                yield return new(new(port.Name, $"{service} has not started, and may not be enabled"), Weight.Doubt);
            }
        }
    }
}
