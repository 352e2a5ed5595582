using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>A service that a script was to restart, and that does not start. It may still run, if its own check has told so.</summary>
/// <param name="Name">Its name without <c>.service</c>.</param>
/// <param name="Problem">What the script says of it.</param>
/// <param name="IsBrokenByUpdate">True when all speaks for the update as the cause.</param>
internal sealed record ServiceFailure(string Name, string Problem, bool IsBrokenByUpdate)
{
    /// <summary>True when it still runs the code from before the update, so that it has not started since.</summary>
    public bool RunsOldCode { get; init; }

    /// <summary>The check that it fails.</summary>
    public CheckId Start => CheckId.ServiceStart(Name);
}

/// <summary>The services that do not start after an update.</summary>
internal static class ServiceFailures
{
    private const int Most = 50;

    /// <summary>Reads them from a script's document.</summary>
    public static ServiceFailure[] Read(string output)
    {
        try
        {
            using var document = JsonDocument.Parse(output);
            var broken = Names(document.RootElement, "services_broken_by_update");
            var lines = Message(document.RootElement).Split('\n');
            var old = Names(document.RootElement, "services_to_restart");
            var failed = Names(document.RootElement, "services_failed").Take(Most);
            return [.. failed.Select(name => Of(name, lines, broken.Contains(name)) with { RunsOldCode = old.Contains(name) })];
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return [];
        }
    }

    /// <summary>Names the probes of the units that a script has restarted, or has tried to.</summary>
    public static HashSet<CheckId> UnitsTried(string output) =>
        [.. Listed(output, "services_restarted").Concat(Listed(output, "services_failed")).Select(UnitOf)];

    /// <summary>Lists the services that ran after their restart, fail their probes now, and show nothing against the update.</summary>
    /// <param name="output">The script's document.</param>
    /// <param name="probed">The evidence of the probes.</param>
    /// <param name="blamesNone">True when that holds for each service that was restarted.</param>
    public static IEnumerable<ServiceFailure> FoundByProbes(string output, Evidence probed, bool blamesNone)
    {
        var failed = probed.Failed.ToChecks().Select(result => result.Id).ToHashSet();
        var owners = probed.Before.ToChecks().Where(old => failed.Contains(old.Id)).Select(old => old.Owner).OfType<CheckId>();
        var units = failed.Concat(owners).ToHashSet();
        var cause = blamesNone ? string.Empty : " It ran outdated libraries before this update, or its configuration was changed while it ran.";
        return Listed(output, blamesNone ? "services_restarted" : "services_in_doubt")
            .Where(name => units.Contains(UnitOf(name)))
            .Take(Most)
            .Select(name => PlainText.Of(name, 80))
            .Select(name => new ServiceFailure(name, $"{name} fails its health checks after its restart.{cause}", IsBrokenByUpdate: false));
    }

    /// <summary>Says whether a failure counts beside the probes.</summary>
    /// <param name="failure">The service.</param>
    /// <param name="probed">The evidence of the probes.</param>
    /// <param name="restarted">The probes of the units that run well with another process than before.</param>
    /// <param name="policy">The protection.</param>
    public static bool Counts(ServiceFailure failure, Evidence probed, IReadOnlyList<CheckId> restarted, Protection policy)
    {
        var unit = UnitOf(failure.Name);
        if (policy.Ignores($"{unit}") || policy.Ignores($"{failure.Start}"))
        {
            return false;
        }

        if (probed.Failed is [_, ..])
        {
            return true;
        }

        // An isolation restarts services before the update, so a new process alone doesn't show that this one was only slow.
        var wasOnlySlow = restarted.Contains(unit) && !failure.RunsOldCode;

        // Without a unit no later look could tell when it is well again.
        return !wasOnlySlow && probed.Before.ToChecks().Any(old => old.Id == unit);
    }

    private static CheckId UnitOf(string service) => CheckId.ServiceStart(service).Subject;

    private static string[] Listed(string output, string list)
    {
        try
        {
            using var document = JsonDocument.Parse(output);
            return Names(document.RootElement, list);
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return [];
        }
    }

    private static ServiceFailure Of(string name, string[] lines, bool isBrokenByUpdate)
    {
        var plainName = PlainText.Of(name, 80);
        var line = Array.Find(lines, text => text.StartsWith($"{name} ", StringComparison.Ordinal));
        return new(plainName, PlainText.Of(line ?? $"{plainName} did not start again.", 900), isBrokenByUpdate);
    }

    private static string Message(JsonElement document)
    {
        if (LenientJson.Property(document, "error") is { } error
            && LenientJson.Property(error, "message") is { ValueKind: JsonValueKind.String } message)
        {
            return message.GetString()!;
        }

        return string.Empty;
    }

    private static string[] Names(JsonElement document, string list)
    {
        if (LenientJson.Property(document, list) is not { ValueKind: JsonValueKind.Array } all)
        {
            return [];
        }

        return [.. all.EnumerateArray().Where(name => name.ValueKind is JsonValueKind.String).Select(name => name.GetString()!)];
    }
}
