using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Protections;

/// <summary>What the forges have answered.</summary>
/// <param name="ByAddress">The answers, by the address of a helper script or by an application's repository as it is set.</param>
public sealed record ForgeAnswers(IReadOnlyDictionary<string, ForgeAnswer> ByAddress)
{
    /// <summary>No forge was asked.</summary>
    public static ForgeAnswers None { get; } = new(new Dictionary<string, ForgeAnswer>());

    /// <summary>Returns the answers that apply to a machine with this operating system.</summary>
    public ForgeAnswers SelectSystem(PlatformFamily family) =>
        new(ByAddress.ToDictionary(answer => answer.Key, answer => answer.Value.BySystem?.GetValueOrDefault(family) ?? answer.Value));
}

/// <summary>The newest versions of one application, or why they are not known.</summary>
/// <param name="Newest">See <see cref="ApplicationOrder.Newest"/>.</param>
/// <param name="WhyNoNewest">See <see cref="ApplicationOrder.WhyNoNewest"/>.</param>
public sealed record ForgeAnswer(IReadOnlyList<NewestVersion>? Newest, string? WhyNoNewest)
{
    /// <summary>See <see cref="ApplicationOrder.Script"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HelperScriptFacts? Script { get; init; }

    /// <summary>The address of the repository that a helper script installs from; null if it names none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Repository { get; init; }

    /// <summary>The answers that replace this one, if the helper script has a function for each operating system.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<PlatformFamily, ForgeAnswer>? BySystem { get; init; }
}
