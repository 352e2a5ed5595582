using System.Text.Json;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>The end of one project's turn.</summary>
/// <param name="Project">The project.</param>
/// <param name="End">The end of all its steps.</param>
/// <param name="Installation">The report of its installation.</param>
/// <param name="Effect">What that did to the guest.</param>
internal sealed record ProjectEnd(ProjectPlan Project, JobEnd End, JobReport Installation, PatchEffect Effect)
{
    /// <summary>True when a rollback was due, whether it has worked or not.</summary>
    public bool HasTriedRollback { get; init; }

    public Evidence Evidence => End.Evidence ?? new();

    public bool IsUndone => Evidence.RolledBack || Evidence.IsReverted();

    /// <summary>The document of its script; null when there is none.</summary>
    public JsonElement? Document { get; } = Parse(Installation.StandardOutput);

    /// <summary>False when the trouble is not this project's alone: the guest, its protection or a command has failed.</summary>
    public bool LetsOthersGoOn
    {
        get
        {
            if (End.Commands?.Any(run => run is { When: not CommandMoment.Before, Succeeded: false }) is true)
            {
                return false;
            }

            if (HasTriedRollback)
            {
                return Evidence is { RolledBack: true, StillFailing: null or [] };
            }

            // A script that was cut off has left notes in the guest, which the next installation of its project needs.
            var isSilent = Evidence.Failed.HasFailure(CheckType.Machine);
            return Document is not null && !isSilent && Installation.Outcome is not JobOutcome.Cancelled;
        }
    }

    /// <summary>The words for its failure; null when it has none.</summary>
    public string? Problem
    {
        get
        {
            if (End.Outcome is JobOutcome.Succeeded)
            {
                return null;
            }

            // A script names the service itself. That may be one of another project, which was left out.
            var ofScript = Evidence.DescribeFailure() is null ? StageResult.Error(Installation.StandardOutput) : null;
            var text = ofScript ?? $"Project {Project.Name}: {End.Detail ?? "it has failed"}";
            return PlainText.Of(text, 1000).TrimEnd('.') + '.';
        }
    }

    /// <summary>Its updates that were installed or tried, as <c>name=version</c>; all of them when its script does not say.</summary>
    public IEnumerable<string> Tried()
    {
        var names = List("packages").Select(package => LenientJson.Text(package, "name")).ToList();
        names.AddRange(LenientJson.Texts(Member("failed")));
        return Project.Versions.Where(pin => Member("packages") is null || names.Contains(ProjectPlan.ItemOf(pin)));
    }

    /// <summary>Lists the packages or applications that its revert or rollback has taken back.</summary>
    public IEnumerable<RevertedPackage> ListUndone()
    {
        if (!Evidence.RolledBack)
        {
            return Evidence.Repair?.Reverted ?? [];
        }

        // A version that could not even be downloaded is not at fault, and the filter may have refused the downloads of a failed command.
        var tried = Member("tried") is { } names ? LenientJson.Texts(names) : null;
        if (tried is not null && Member("error") is not null && Evidence.Isolation?.Blocked is [_, ..])
        {
            tried = [];
        }

        var undone = Project.Versions.Select(pin =>
        {
            var name = ProjectPlan.ItemOf(pin);
            var installed = List("packages").Where(package => LenientJson.Text(package, "name") == name);
            var version = installed.Select(package => LenientJson.Text(package, "to")).FirstOrDefault() ?? pin[(name.Length + 1)..];
            return new RevertedPackage(name, version, Project.Installed.GetValueOrDefault(name, ""), IsHeld: tried?.Contains(name) ?? true);
        });
        return undone.Where(package => package.IsSound());
    }

    public JsonElement? Member(string name) => Document is { } root ? LenientJson.Property(root, name) : null;

    public IEnumerable<JsonElement> List(string name) => LenientJson.Items(Member(name));

    private static JsonElement? Parse(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);

            // Half a surrogate pair is found only when its text is read.
            using var writer = new Utf8JsonWriter(Stream.Null);
            document.WriteTo(writer);
            return document.RootElement.ValueKind is JsonValueKind.Object ? document.RootElement.Clone() : null;
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }
}
