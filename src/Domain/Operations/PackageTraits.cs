using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Operations;

/// <summary>What an installation says of a package of its plan, for the hold after a failure.</summary>
/// <param name="Name">The package.</param>
/// <param name="Version">The version that was planned.</param>
/// <param name="Source">Its source package, or its project.</param>
public sealed record PackageTraits(string Name, string Version, string Source)
{
    /// <summary>Whether it is known to be a security update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Security { get; init; }

    /// <summary>What ran of it before the update, as probes say it: <c>unit NAME</c>, <c>process NAME</c>. Null for nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Runs { get; init; }

    /// <summary>True when it changes kernel settings. Only the scripts of earlier releases report this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SetsKernel { get; init; }

    /// <summary>True when its own installation has failed in the middle. For an image: when its project has failed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HalfInstalled { get; init; }
}
