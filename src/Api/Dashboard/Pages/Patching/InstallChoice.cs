using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Patching;

/// <summary>Which updates somebody wants installed, and when.</summary>
/// <param name="Exclusions">Packages to leave as they are: names, or globs with <c>*</c>.</param>
/// <param name="SecurityOnly">Whether only security updates are installed.</param>
public sealed record InstallChoice(IReadOnlyList<string> Exclusions, bool SecurityOnly)
{
    /// <summary>The switch that restarts services.</summary>
    public const string RestartServices = "restart_services";

    /// <summary>The fields of the <see cref="PatchOptions.Switches"/> that are on.</summary>
    public IReadOnlyList<string> Switches { get; init; } = [];

    /// <summary>Only these packages; null for all.</summary>
    public IReadOnlyList<string>? Packages { get; init; }

    /// <summary>The start, as the API takes times; null for now.</summary>
    public string? StartAt { get; init; }

    /// <summary>The source of the updates; null for packages.</summary>
    public string? Source { get; init; }

    /// <summary>Instead of <see cref="Source"/>: several. Their tasks are one batch.</summary>
    public IReadOnlyList<string>? Sources { get; init; }

    /// <summary>The method of an earlier try, which another one keeps.</summary>
    public Protection? Protection { get; init; }

    /// <summary>Whether an earlier try was to restart no service, which another one keeps.</summary>
    public bool RestartsNoService { get; init; }

    /// <summary>Whether it is all there is, without any option.</summary>
    public bool IsPlain => this is { Exclusions.Count: 0, SecurityOnly: false, Switches.Count: 0, Packages: null, StartAt: null };

    /// <summary>The choice that closes vulnerabilities, which takes a restart of services. Those of a node are never restarted.</summary>
    public static InstallChoice ForFixes(IReadOnlyList<string>? packages, bool isForHost) =>
        new([], SecurityOnly: false) { Packages = packages, Switches = isForHost ? [] : [RestartServices] };

    /// <summary>The choice behind an earlier patch, without the holds of that time: the server adds those of today.</summary>
    public static InstallChoice Of(PatchView patch) =>
        new([.. patch.Exclusions.Except(patch.Exceptions.SelectMany(one => one.PackageNames))], patch.SecurityOnly)
        {
            Source = patch.Source,
            Packages = patch.OnlyPackages,
            RestartsNoService = patch.RestartsNoService,
            Switches = [.. PatchOptions.Switches.Where(one => one.IsOn(patch)).Select(one => one.Field)],
            Protection = patch.Protection?.Saves() is true ? new() { Method = patch.Protection.Method } : null,
        };

    /// <summary>
    /// The choice for a check after a patch. The server limits each installation of images to those that were listed, and a check of
    /// those alone would be refused once they are installed.
    /// </summary>
    public static InstallChoice OfCheckAfter(PatchView patch)
    {
        var choice = Of(patch);
        return patch.Mode is PatchMode.Apply && UpdateSourceKind.Of(patch.Source).VersionsAreDigests
            ? choice with { Packages = null, Exclusions = [] }
            : choice;
    }

    /// <summary>The same choice for some sources; none means packages. What is skipped of other sources is not named.</summary>
    public InstallChoice For(IEnumerable<string> sources)
    {
        string[] names = [.. sources.Distinct().DefaultIfEmpty(SourceName.Packages)];
        return this with
        {
            Source = names is [not SourceName.Packages and var only] ? only : null,
            Sources = names.Length > 1 ? names : null,
            Exclusions = [.. Exclusions.Where(IsMeant)],
        };

        bool IsMeant(string name) => HeldNames.IsEverything(name) || names.Contains(SourcePatterns.SourceOf(SourcePatterns.Read(name)));
    }

    /// <summary>The body of the request that tries these updates on a copy of a container.</summary>
    public Dictionary<string, object?> BodyOfRehearsal(string container, bool pausesHa) =>
        new(Body("agent_id", container, "dry-run")) { ["rehearse"] = true, ["pause_ha"] = pausesHa };

    /// <summary>The body of the request that downloads these updates, and installs nothing.</summary>
    public Dictionary<string, object?> BodyOfDownload(string machine) => new(Body("agent_id", machine, "dry-run")) { ["download"] = true };

    /// <summary>The request's body.</summary>
    /// <param name="field"><c>agent_id</c>, <c>agent_ids</c> or <c>filter</c>.</param>
    /// <param name="targets">That field's value.</param>
    /// <param name="mode"><c>apply</c> or <c>dry-run</c>.</param>
    public Dictionary<string, object?> Body(string field, object targets, string mode = "apply")
    {
        var body = new Dictionary<string, object?>(Switches.ToDictionary(name => name, object? (_) => true))
        {
            [field] = targets,
            ["mode"] = mode,
            ["source"] = Source,
            ["exclusions"] = Exclusions,
            ["security_only"] = SecurityOnly,
            ["packages"] = Packages,
            ["start_at"] = StartAt,
            ["protection"] = Protection,
        };
        if (Sources is not null)
        {
            body["sources"] = Sources;
        }

        if (RestartsNoService)
        {
            body["restart_services"] = false;
        }

        return body;
    }
}
