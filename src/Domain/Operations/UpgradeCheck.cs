using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Operations;

/// <summary>One run of Proxmox's <c>pve8to9 --full</c>: the host that it was asked for, and at its end what it found.</summary>
/// <param name="PveVersion">The host's version when it was asked for; null when that was not known.</param>
/// <param name="Kernel">The host's running kernel at that time; null when that was not known.</param>
public sealed record UpgradeCheck(string? PveVersion = null, string? Kernel = null)
{
    /// <summary>What it printed; null until it has ended.</summary>
    public UpgradeCheckResult? Result { get; init; }
}

/// <summary>What <c>pve8to9</c> printed.</summary>
/// <param name="Findings">Its lines, the worst first. Of very many, the least bad are left out.</param>
public sealed record UpgradeCheckResult(IReadOnlyList<UpgradeFinding> Findings)
{
    /// <summary>The failures by its summary; null when that is missing or does not agree with the lines.</summary>
    public int? Failures { get; init; }

    /// <summary>The warnings by its summary; null together with <see cref="Failures"/>.</summary>
    public int? Warnings { get; init; }

    /// <summary>Why the counts are not known; null when they are.</summary>
    public string? Problem { get; init; }
}

/// <summary>One finding of <c>pve8to9</c>.</summary>
/// <param name="Level">The word that it begins with.</param>
/// <param name="Section">The heading above it; empty when there is none.</param>
/// <param name="Text">Its text, which can have several lines.</param>
public sealed record UpgradeFinding(FindingLevel Level, string Section, string Text);

/// <summary>The levels of <c>pve8to9</c>, the worst first.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<FindingLevel>))]
public enum FindingLevel
{
    /// <summary>It must be solved before the upgrade.</summary>
    [JsonStringEnumMemberName("fail")]
    Fail,

    /// <summary>A person must read it and decide.</summary>
    [JsonStringEnumMemberName("warn")]
    Warn,

    /// <summary>Advice.</summary>
    [JsonStringEnumMemberName("notice")]
    Notice,

    /// <summary>As it should be.</summary>
    [JsonStringEnumMemberName("pass")]
    Pass,

    /// <summary>It does not apply to this host.</summary>
    [JsonStringEnumMemberName("skip")]
    Skip,

    /// <summary>A fact, or what is checked next.</summary>
    [JsonStringEnumMemberName("info")]
    Info,
}
