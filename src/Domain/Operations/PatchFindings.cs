using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>The document a patch script writes to standard output.</summary>
/// <param name="Mode">What the script was asked to do.</param>
/// <param name="Packages">Packages that would be, or were, upgraded or newly installed.</param>
/// <param name="KeptBack">Updates the package manager would not take.</param>
/// <param name="Held">Updates left alone on purpose, and why.</param>
/// <param name="Removed">Packages removed.</param>
/// <param name="Failed">Updates still pending although they should have been installed.</param>
/// <param name="RebootRequired">Whether the target asks for a restart; null when the script could not tell.</param>
/// <param name="Warnings">What a person should know.</param>
/// <param name="Error">Why the script could not do it; null when it could.</param>
public sealed record PatchFindings(
    PatchMode Mode,
    IReadOnlyList<PackageChange> Packages,
    IReadOnlyList<string> KeptBack,
    IReadOnlyList<HeldPackage> Held,
    IReadOnlyList<string> Removed,
    IReadOnlyList<string> Failed,
    bool? RebootRequired,
    IReadOnlyList<string> Warnings,
    Refusal? Error)
{
    /// <summary>Services that still run code which has been replaced, and so want a restart; null when the script could not tell.</summary>
    public IReadOnlyList<string>? ServicesToRestart { get; init; }

    /// <summary>Services that a restart would not leave alone; null unless a dry run was asked for them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ServicesRestartable { get; init; }

    /// <summary>Services that were restarted; null when that was not asked for.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ServicesRestarted { get; init; }

    /// <summary>Services that were to be restarted and did not start again; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ServicesFailed { get; init; }

    /// <summary>Why fixes can't arrive, so that the lists are not all that the machine lacks; null when they can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Refusal>? Gaps { get; init; }

    /// <summary>Those warnings that a run's report repeats, such as an interrupted job; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Refusal>? Notices { get; init; }

    /// <summary>True when no repository tells security updates from others; null when the script does not say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? MarksNoFixes { get; init; }

    /// <summary>True when the machine excludes an installed package from unattended-upgrades.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasPackageBlacklist { get; init; }

    /// <summary>Security updates that were asked for and can not be installed; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? SecurityLeftOpen { get; init; }

    /// <summary>New versions of configuration files that a person has changed; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? NewConfigFiles { get; init; }

    /// <summary>Those of <see cref="KeptBack"/> that are security updates; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? KeptBackSecurity { get; init; }

    /// <summary>The system that the script ran on; null when it does not say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SystemSeen? System { get; init; }

    /// <summary>The sources beside packages that the machine has; null when the script does not say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? SourcesSeen { get; init; }

    /// <summary>All items of a source beside packages; null when the script does not say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ApplicationSeen>? Applications { get; init; }

    /// <summary>The details of a release upgrade; null for another source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReleaseFindings? Release { get; init; }

    /// <summary>The id of the stored list of all installed packages; null when the run has none, or it was not taken.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? InstalledList { get; init; }

    /// <summary>True when the run had such a list, and the server could not take it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsListLost { get; init; }

    /// <summary>True when a dry run has also downloaded its updates.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Fetched { get; init; }

    /// <summary>The bytes that the machine keeps of that download; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? DownloadBytes { get; init; }

    /// <summary>What an installation says of its packages; null for nothing. Only an update that is worse or watched keeps it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<PackageTraits>? Traits { get; init; }

    /// <summary>
    /// The applications whose updates have run, without those that failed to download. A rollback holds them instead of
    /// <see cref="Failed"/>. Null when the script does not say.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Tried { get; init; }

    /// <summary>What the machine has saved so that this installation can be reverted; null when it has saved nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SavedVersions? Saved { get; init; }

    /// <summary>Names the items whose state is not known. A stopped container is left out: nothing of it runs.</summary>
    public string[] NotCompared() =>
    [
        .. (Applications ?? []).Where(item => item is { IsUnknown: true, LeftAlone: not ApplicationSeen.ContainerStopped })
            .Select(item => item.Name),
    ];

    /// <summary>Packages a document may name; a longer one is refused as unreadable.</summary>
    public const int MaxPackages = 20_000;

    /// <summary>
    /// Reads what came out of a guest, which nobody vouches for. Anything but one document of the known shape is null: an answer that
    /// can't be read is never "nothing to do".
    /// </summary>
    public static PatchFindings? Read(string standardOutput)
    {
        ScriptDocument? document;
        try
        {
            document = JsonSerializer.Deserialize(standardOutput, ScriptDocumentJson.Default.ScriptDocument);
        }
        catch (JsonException)
        {
            return null;
        }

        if (document is not { Mode: { } mode })
        {
            return null;
        }

        if (document.Error is { } error)
        {
            return error is { Code.Length: > 0, Message: not null }
                ? Of(document, mode, error with { Message = OnOneLine(error.Message) })
                : null;
        }

        var whole = document is { Packages.Count: <= MaxPackages, KeptBack.Count: <= MaxPackages, Held.Count: <= MaxPackages, Removed.Count: <= MaxPackages, Failed.Count: <= MaxPackages }
            && document.KeptBack.Concat(document.Removed).Concat(document.Failed).All(name => name is { Length: > 0 })
            && document.Packages.All(package => package is { Name.Length: > 0, To.Length: > 0 })
            && document.Held.All(held => held is { Name.Length: > 0 })
            && document.Applications is null or { Count: <= ApplicationSeen.MaxCount };
        return whole ? Of(document, mode, error: null) : null;
    }

    /// <summary>Reads the document of a source's script. One that names an item of another source is not readable.</summary>
    public static PatchFindings? Read(string standardOutput, string source)
    {
        var found = Read(standardOutput);
        if (StoredWork.IsOfRelease(source))
        {
            return found is not null && IsOfRelease(found) ? found : null;
        }

        if (found is { Release: not null })
        {
            found = found with { Release = null };
        }

        if (found is null || source is SourceName.Packages)
        {
            return found;
        }

        var names = found.Packages.Select(package => package?.Name).Concat(found.Held.Select(held => held?.Name))
            .Concat(found.KeptBack).Concat(found.Failed).Concat(found.Tried ?? [])
            .Concat((found.Applications ?? []).Select(item => item.Name));
        return names.All(name => SourceName.IsPrefixOf(source, name)) ? found : null;
    }

    // A plan without its details would look like one without obstacles.
    private static bool IsOfRelease(PatchFindings found)
    {
        var names = found.Packages.Select(package => package?.Name).Concat(found.Held.Select(held => held?.Name));
        return names.All(name => name is ReleaseStep.Item)
            && found is not { Mode: PatchMode.DryRun, Error: null, Packages: [_, ..], Release: null };
    }

    private static PatchFindings Of(ScriptDocument document, PatchMode mode, Refusal? error) =>
        ReportedList.AddTo(WithoutList(document, mode, error), document.Installed);

    private static PatchFindings WithoutList(ScriptDocument document, PatchMode mode, Refusal? error) => new(
        mode, document.Packages ?? [], document.KeptBack ?? [], document.Held ?? [], document.Removed ?? [], document.Failed ?? [],
        document.RebootRequired, document.Warnings ?? [], error)
    {
        ServicesToRestart = Names(document.ServicesToRestart),
        ServicesRestartable = Names(document.ServicesRestartable),
        ServicesRestarted = Names(document.ServicesRestarted),
        ServicesFailed = Names(document.ServicesFailed),
        Gaps = document.Gaps is null or [] ? null : [.. document.Gaps.Take(MostGaps).Select(Sound)],
        Notices = document.Notices is null or [] ? null : [.. document.Notices.Take(MostGaps).Select(Sound)],
        MarksNoFixes = document.MarksNoFixes,
        HasPackageBlacklist = document.HasPackageBlacklist is true,
        SecurityLeftOpen = Names(document.SecurityLeftOpen),
        NewConfigFiles = Names(document.NewConfigFiles),
        KeptBackSecurity = Names(document.KeptBackSecurity),
        System = Sound(document.System),
        SourcesSeen = Names(document.SourcesSeen),
        Applications = document.Applications?.Take(ApplicationSeen.MaxCount).Select(Sound).ToArray(),
        Tried = Names(document.Tried),
        Release = ReleaseReports.Sound(document.Release),
        Fetched = document.Fetched is true,
        Saved = document.Saved is { Days: > 0 and <= 365, BootDays: <= 365 } saved
            ? saved with { Missing = Names(saved.Missing) ?? [] }
            : null,
        DownloadBytes = document is { Fetched: true, DownloadBytes: >= 0 } ? document.DownloadBytes : null,
        Traits = document.PackageTraits?.OfType<PackageTraits>().Take(MaxPackages).Where(IsSound)
            .Select(traits => traits with { Runs = Names(traits.Runs) }).ToArray(),
    };

    private static bool IsSound(PackageTraits traits) =>
        traits is { Name.Length: <= LongestName, Version.Length: <= LongestName, Source.Length: > 0 and <= LongestName };

    // An item without a name gets one that is of no source, which makes its document unreadable.
    private static ApplicationSeen Sound(ApplicationSeen? item)
    {
        return new(Cut(item?.Name ?? string.Empty, LongestName), item?.State ?? ApplicationState.Unknown)
        {
            Installed = Short(item?.Installed, LongestName),
            Newest = Short(item?.Newest, LongestName),
            Origin = Short(item?.Origin, LongestGap),
            LeftAlone = Short(item?.LeftAlone, LongestName),
            Reason = Short(item?.Reason, LongestGap),
            WhyNoTags = Short(item?.WhyNoTags, LongestGap),
            NewerTag = item?.NewerTag is not { } newer ? null : newer with
            {
                Tag = Cut(newer.Tag ?? string.Empty, LongestTag),
                InSameLine = Short(newer.InSameLine, LongestTag),
                File = Short(newer.File, LongestName),
            },
        };

        static string? Short(string? text, int longest) => text is null ? null : Cut(text, longest);
    }

    private static string[]? Names(IReadOnlyList<string?>? names) =>
        names?.OfType<string>().Take(MostNames).Select(name => Cut(name, LongestName)).ToArray();

    private static SystemSeen? Sound(SystemSeen? system)
    {
        if (system is null)
        {
            return null;
        }

        return new(Short(system.Id), Short(system.VersionId), Short(system.PrettyName), Short(system.SupportEnd), Short(system.BackupServer));

        static string? Short(string? text) => text is null ? null : Cut(text, LongestName);
    }

    // A gap that can't be read is one all the same.
    private static Refusal Sound(Refusal? gap) => new(
        Cut(gap?.Code ?? "unreadable-result", LongestName), Cut(OnOneLine(gap?.Message ?? ""), LongestGap));

    private static string Cut(string text, int longest) => PrintableText.Of(text.Length > longest ? text[..longest] : text);

    // A reason may take several lines. Wherever a message is shown it has one, and a line end would be taken for something to hide.
    private static string OnOneLine(string message)
    {
        var text = new StringBuilder();
        foreach (var line in message.Split(LineEnds, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            text.Append(text.Length is 0 ? string.Empty : text[^1] is ':' or ';' or ',' or '.' ? " " : "; ").Append(line);
        }

        return text.ToString();
    }

    private const int MostGaps = 10;
    private const int MostNames = 200;
    private const int LongestTag = 128;
    private const int LongestName = 256;
    private const int LongestGap = 1000;
    private static readonly char[] LineEnds = ['\r', '\n'];
}

/// <summary>One package from one version to another.</summary>
/// <param name="Name">Its name.</param>
/// <param name="From">The version before; null when newly installed.</param>
/// <param name="To">The version after.</param>
/// <param name="Security">Whether it comes from a security archive.</param>
/// <param name="Origin">The archive, as the package manager names it; null when it does not say.</param>
public sealed record PackageChange(string Name, string? From, string To, bool Security, string? Origin)
{
    /// <summary>The CVE numbers that a pending security update closes; null where the distribution names none offline.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Cves { get; init; }

    /// <summary>Whether its repository marks nothing, so that it may be for security although <see cref="Security"/> is false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SecurityUnknown { get; init; }

    /// <summary>True for a CVE number. A guest may say anything.</summary>
    public static bool IsCve(string? text) =>
        text?.Split('-') is ["CVE", { Length: 4 } year, { Length: >= 4 and <= 12 } number] && (year + number).All(char.IsAsciiDigit);

    /// <summary>As in the guide: <c>nginx (1.18.0 → 1.24.0)</c>.</summary>
    public override string ToString() => From is null ? $"{Name} (new {To})" : $"{Name} ({From} → {To})";
}

/// <summary>The previous versions that a machine keeps after an installation.</summary>
/// <param name="Days">For how long it keeps them.</param>
/// <param name="Missing">The packages whose previous version it could not save.</param>
public sealed record SavedVersions(int Days, IReadOnlyList<string> Missing)
{
    /// <summary>For how long it keeps them if it doesn't boot healthy; 0 when a boot makes no difference.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int BootDays { get; init; }
}

/// <summary>An update left alone on purpose.</summary>
/// <param name="Name">The package.</param>
/// <param name="Reason">
/// <c>excluded</c> by the request, <c>held-before</c> by a person on the machine, or hidden by a <c>preference</c> of apt.
/// </param>
public sealed record HeldPackage(string Name, string Reason)
{
    /// <summary>The installed version; null when the script does not say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? From { get; init; }

    /// <summary>The version that it could have; null when the script does not say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? To { get; init; }

    /// <summary>Whether it is known to be a security update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Security { get; init; }

    /// <summary>Whether its repository marks nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SecurityUnknown { get; init; }
}

/// <summary>The script's document before it is checked: everything may be missing.</summary>
internal sealed record ScriptDocument(
    PatchMode? Mode,
    IReadOnlyList<PackageChange>? Packages,
    IReadOnlyList<string>? KeptBack,
    IReadOnlyList<HeldPackage>? Held,
    IReadOnlyList<string>? Removed,
    IReadOnlyList<string>? Failed,
    bool? RebootRequired,
    IReadOnlyList<string>? Warnings,
    Refusal? Error,
    IReadOnlyList<string>? ServicesToRestart,
    IReadOnlyList<string>? ServicesRestartable,
    IReadOnlyList<string>? ServicesRestarted,
    IReadOnlyList<string>? ServicesFailed,
    IReadOnlyList<Refusal>? Gaps,
    IReadOnlyList<Refusal>? Notices,
    bool? MarksNoFixes,
    bool? HasPackageBlacklist,
    IReadOnlyList<string>? SecurityLeftOpen,
    IReadOnlyList<string>? NewConfigFiles,
    IReadOnlyList<string>? KeptBackSecurity,
    SystemSeen? System,
    IReadOnlyList<string>? SourcesSeen,
    IReadOnlyList<ApplicationSeen?>? Applications,
    IReadOnlyList<string>? Tried,
    ReleaseDocument? Release,
    bool? Fetched,
    long? DownloadBytes,
    IReadOnlyList<PackageTraits?>? PackageTraits,
    SavedVersions? Saved,
    JsonElement Installed);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ScriptDocument))]
internal sealed partial class ScriptDocumentJson : JsonSerializerContext;
