using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Repairs;

/// <summary>What has become of a package since its update.</summary>
internal enum PackageState
{
    /// <summary>It has the update's version.</summary>
    Updated,

    /// <summary>Its installation has failed or was cut off.</summary>
    Broken,

    /// <summary>It has its previous version.</summary>
    Reverted,

    /// <summary>Something else has changed it since.</summary>
    Other,
}

/// <summary>A package of an update.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Old">Its previous version.</param>
/// <param name="New">The update's version; empty when the update removed it.</param>
/// <param name="Source">Packages of one source are reverted together.</param>
/// <param name="State">What has become of it.</param>
internal sealed record SurveyedPackage(string Name, string Old, string New, string Source, PackageState State)
{
    /// <summary>Why its old version may be unable to use the data, as a sentence; null when a revert is safe.</summary>
    public string? Risk { get; init; }

    public bool MayHaveMigrated => Risk is not null;

    /// <summary>The services whose program or unit file it contains, named without <c>.service</c>.</summary>
    public IReadOnlyList<string> RunBy { get; init; } = [];

    /// <summary>The services that had one of its libraries loaded.</summary>
    public IReadOnlyList<string> MappedBy { get; init; } = [];

    public bool IsInstalled => State is PackageState.Updated or PackageState.Broken;

    public RevertedPackage ToReverted(bool isHeld) => new(Name, New, Old, isHeld);
}

/// <summary>The document of a script's stage <c>survey</c> or <c>revert</c>. It comes out of a guest, which may say anything.</summary>
/// <param name="Packages">The packages of the update; null when the document doesn't list them.</param>
/// <param name="Error">Why the run has failed; null when it has succeeded.</param>
internal sealed record PackageSurvey(IReadOnlyList<SurveyedPackage>? Packages, string? Error)
{
    /// <summary>Reads a document.</summary>
    /// <param name="document">The script's standard output.</param>
    /// <param name="failure">What the agent knows about a run that has failed; null for one that has succeeded.</param>
    public static PackageSurvey Read(string document, string? failure)
    {
        try
        {
            using var json = JsonDocument.Parse(document);
            var root = json.RootElement;
            var error = LenientJson.Property(root, "error") is { } member ? LenientJson.Text(member, "message") : failure;
            if (LenientJson.Property(root, "changes") is not { ValueKind: JsonValueKind.Array } changes)
            {
                return CreateUnread(error);
            }

            var packages = changes.EnumerateArray()
                .Select(change => ReadPackage(change, root))
                .Where(package => package.ToReverted(isHeld: false).IsSound());
            return new([.. packages.DistinctBy(package => package.Name).Take(RepairReport.MaxReverted)], Shorten(error));
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return CreateUnread(failure);
        }
    }

    private static PackageSurvey CreateUnread(string? error) => new(null, Shorten(error) ?? "The script's answer can't be read.");

    private static string? Shorten(string? text) => text is null ? null : PlainText.Of(text, 400);

    private static SurveyedPackage ReadPackage(JsonElement change, JsonElement root)
    {
        var name = LenientJson.Text(change, "name") ?? string.Empty;
        var state = LenientJson.Text(change, "state") switch
        {
            "updated" => PackageState.Updated,
            "broken" => PackageState.Broken,
            "reverted" => PackageState.Reverted,
            _ => PackageState.Other,
        };
        var oldVersion = LenientJson.Text(change, "old") ?? string.Empty;
        var newVersion = LenientJson.Text(change, "new") ?? string.Empty;
        return new(name, oldVersion, newVersion, LenientJson.Text(change, "source") ?? name, state)
        {
            Risk = Shorten(ReadData(change, root).FindRisk(name, oldVersion, newVersion)),
            RunBy = ReadServices(change, "run_by"),
            MappedBy = ReadServices(change, "mapped_by"),
        };
    }

    private static PackageData ReadData(JsonElement change, JsonElement root)
    {
        if (LenientJson.Property(change, "data") is { ValueKind: JsonValueKind.Object } data)
        {
            return new(
                LenientJson.IsSet(data, "stable"),
                LenientJson.Text(data, "moved"),
                LenientJson.Text(data, "written"),
                LenientJson.Text(data, "external"),
                LenientJson.Text(data, "unsearched"));
        }

        // The script of an older server doesn't say whose data was moved, or which file was written.
        var written = LenientJson.Number(change, "changed_data") is 0 ? null : "a file";
        return new(KeepsFormats: false, LenientJson.Text(root, "migrated"), written, ExternalDatabase: null, Unsearched: null);
    }

    private static string[] ReadServices(JsonElement change, string member) =>
        [.. LenientJson.Texts(LenientJson.Property(change, member)).Select(unit => unit.Replace(".service", "", StringComparison.Ordinal))];
}
