using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Scripts.Tests;

/// <summary>One run of a patch script: its exit code, its log and the one document it wrote.</summary>
internal sealed record PatchRun(int ExitCode, string Log, string Text, PatchDocument Document)
{
    private static readonly JsonSerializerOptions Strict = new(JsonSerializerDefaults.General)
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    /// <summary>Reads a result; fails unless standard output is exactly one line of ASCII with one document.</summary>
    public static PatchRun Of(CommandResult result, string family = "apt")
    {
        Assert.True(result.Output.Count(c => c is '\n') is 1 && result.Output.EndsWith('\n'), $"Not one line: {result.Output}\n{result.Errors}");
        Assert.True(result.Output.All(char.IsAscii), result.Output);
        Assert.StartsWith("nanny-patch: started\n", result.Errors, StringComparison.Ordinal);
        var document = JsonSerializer.Deserialize<PatchDocument>(result.Output, Strict)!;
        Assert.Equal(family, document.Family);
        return new(result.ExitCode, result.Errors, result.Output, document);
    }

    /// <summary>Fails unless it ended well.</summary>
    public PatchDocument Succeeded()
    {
        Assert.True(ExitCode is 0, $"Exit code {ExitCode}: {Text}\n{Log}");
        Assert.Null(Document.Error);
        return Document;
    }

    /// <summary>Fails unless it ended with exit code <paramref name="exitCode"/> and this error.</summary>
    public PatchDocument Failed(string code, int exitCode = 100)
    {
        Assert.True(ExitCode == exitCode && Document.Error?.Code == code, $"Exit code {ExitCode}: {Text}\n{Log}");
        return Document;
    }
}

/// <summary>What a patch script writes to standard output.</summary>
internal sealed record PatchDocument(string Family, string Mode)
{
    public IReadOnlyList<PatchedPackage> Packages { get; init; } = [];
    public IReadOnlyList<string> KeptBack { get; init; } = [];
    public IReadOnlyList<HeldPackage> Held { get; init; } = [];
    public IReadOnlyList<string> Removed { get; init; } = [];
    public IReadOnlyList<string> Failed { get; init; } = [];
    public bool? RebootRequired { get; init; }
    public IReadOnlyList<string>? ServicesToRestart { get; init; }
    public IReadOnlyList<string> Warnings { get; init; } = [];
    public IReadOnlyList<PatchError> Gaps { get; init; } = [];
    public IReadOnlyList<PatchError> Notices { get; init; } = [];
    public bool? MarksNoFixes { get; init; }
    public bool? HasPackageBlacklist { get; init; }
    public IReadOnlyList<string> SecurityLeftOpen { get; init; } = [];
    public IReadOnlyList<string> KeptBackSecurity { get; init; } = [];
    public IReadOnlyDictionary<string, string>? System { get; init; }
    public IReadOnlyList<string> NewConfigFiles { get; init; } = [];
    public IReadOnlyList<string>? ServicesRestarted { get; init; }
    public IReadOnlyList<string>? ServicesFailed { get; init; }
    public IReadOnlyList<string>? SourcesSeen { get; init; }
    public IReadOnlyList<PackageTraits>? PackageTraits { get; init; }
    public SavedVersions? Saved { get; init; }
    public bool? Fetched { get; init; }
    public long? DownloadBytes { get; init; }
    public PatchError? Error { get; init; }
    public bool? NeedsInstallation { get; init; }
    public string? Effect { get; init; }
    public JsonElement? Applications { get; init; }
    public JsonElement? Manifests { get; init; }
    public ReleaseFindings? Release { get; init; }
    public InstalledList? Installed { get; init; }

    /// <summary>All installed packages as the server reads them; fails unless they are there, whole, and have their id.</summary>
    [JsonIgnore]
    public PackageList List
    {
        get
        {
            Assert.NotNull(Installed?.Text);
            var list = PackageListText.Read(Installed.Text);
            Assert.True(list is not null, Installed.Text);
            Assert.Equal(list.Id, Installed.Id);
            Assert.Equal(PackageListText.Write(list), Installed.Text);
            return list;
        }
    }

    /// <summary>The fixes of <see cref="List"/> as <c>package version number severity</c>.</summary>
    [JsonIgnore]
    public IEnumerable<string> Fixes => List.Fixes.Select(fix => $"{fix.Package} {fix.Version} {fix.Cve} {fix.Severity}".TrimEnd());

    /// <summary>The packages as <c>name from to</c>, in order of name.</summary>
    [JsonIgnore]
    public IEnumerable<string> Changes => Packages.Select(p => $"{p.Name} {p.From ?? "-"} {p.To}").Order(StringComparer.Ordinal);

    /// <summary>The packages as <c>name marking</c>, in order of name.</summary>
    [JsonIgnore]
    public IEnumerable<string> Markings =>
        Packages.Select(package => $"{package.Name} {Marking(package.Security, package.SecurityUnknown)}").Order(StringComparer.Ordinal);

    /// <summary>What is held as <c>name reason marking from to</c>, in order of name.</summary>
    [JsonIgnore]
    public IEnumerable<string> Holds => Held
        .Select(held => $"{held.Name} {held.Reason} {Marking(held.Security, held.SecurityUnknown)} {held.From} {held.To}")
        .Order(StringComparer.Ordinal);

    /// <summary>What it is pinned by, as the control plane computes it.</summary>
    [JsonIgnore]
    public string Fingerprint => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(
        string.Concat(Packages.Select(package => $"{package.Name}\t{package.To}\n").Concat(Removed.Select(name => $"{name}\t-\n")).Order(StringComparer.Ordinal)))));

    private static string Marking(bool security, bool unknown) => (security, unknown) switch
    {
        (true, false) => "security",
        (false, true) => "unknown",
        (false, false) => "ordinary",
        _ => "contradictory",
    };
}

internal sealed record PatchedPackage(string Name, string? From, string To, bool Security, string Origin, string[]? Cves = null)
{
    public bool SecurityUnknown { get; init; }
}

/// <summary>Two are equal by name and reason. <see cref="PatchDocument.Holds"/> has the rest.</summary>
internal sealed record HeldPackage(string Name, string Reason)
{
    public string? From { get; init; }
    public string? To { get; init; }
    public bool Security { get; init; }
    public bool SecurityUnknown { get; init; }

    public bool Equals(HeldPackage? other) => (Name, Reason) == (other?.Name, other?.Reason);

    public override int GetHashCode() => HashCode.Combine(Name, Reason);
}

internal sealed record InstalledList(string Id, string? Text = null);

internal sealed record PatchError(string Code, string Message);
