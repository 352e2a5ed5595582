using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>What was found in guests and is not updated, and what a yes would allow.</summary>
/// <param name="Found">Such as <c>1 VM, 2 Compose projects, 1 helper script</c>; null when there is nothing.</param>
/// <param name="IsOpen">True when it waits for an answer; false after a no, and when there is nothing.</param>
/// <param name="Allows">What a yes allows, in plain words.</param>
/// <param name="Schedules">The schedules that a yes adds sources to.</param>
/// <param name="Agents">The hosts, and VMs with an agent, that still have to allow commands for a helper script.</param>
public sealed record CoverageView(
    string? Found, bool IsOpen, IReadOnlyList<string> Allows, IReadOnlyList<string> Schedules, IReadOnlyList<string> Agents)
{
    /// <summary>What a person runs on each of <see cref="Agents"/>.</summary>
    public const string AllowLine = "nannyagent set update_commands true && systemctl restart nannyagent";

    /// <summary>True when a person has said yes to something.</summary>
    public bool HasAgreed { get; init; }

    /// <summary>The hosts and machines that only watch. Nothing is updated there, whatever the answer is.</summary>
    public IReadOnlyList<string> Watching { get; init; } = [];

    /// <summary>What the guests have against a bad update once protection is turned on, as the preset's <c>protect</c> does it.</summary>
    public WaysBack? WaysBack { get; init; }
}

/// <summary>The answer to a <see cref="CoverageView"/>.</summary>
/// <param name="Update">True to update what was found; false to leave it out, and not be asked again.</param>
public sealed record CoverageRequest(bool? Update) : IAudited
{
    /// <summary>The <c>found</c> that the person has seen. If it is another by now, nothing is changed.</summary>
    public string? Found { get; init; }
}
