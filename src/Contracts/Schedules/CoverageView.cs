using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>The offers, and a summary of those that a request without names answers.</summary>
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

    /// <summary>The offers that are not accepted yet, including the declined ones. Each is a choice of its own.</summary>
    public IReadOnlyList<Offer> Offers { get; init; } = [];

    /// <summary>True when a person has said yes to something.</summary>
    public bool HasAgreed { get; init; }

    /// <summary>The hosts and machines that only watch. Nothing is updated there, whatever the answer is.</summary>
    public IReadOnlyList<string> Watching { get; init; } = [];

    /// <summary>What the guests have against a bad update once protection is turned on, as the preset's <c>protect</c> does it.</summary>
    public WaysBack? WaysBack { get; init; }
}

/// <summary>The answer to a <see cref="CoverageView"/>.</summary>
/// <param name="Update">
/// In place of <c>offers</c>: one answer for the offers vm, compose, podman, application, reboot_server, revert, remove_old_kernels and
/// nightly, and never for a later one. Declined offers stay off, unless all were declined in one answer that this reverses.
/// </param>
public sealed record CoverageRequest(bool? Update = null) : IAudited
{
    /// <summary>True to accept an offer and false to decline it, by its name. Offers that are left out stay as they are.</summary>
    public IReadOnlyDictionary<string, bool>? Offers { get; init; }

    /// <summary>The <c>found</c> that the person has seen. If it is another by now, nothing is changed.</summary>
    public string? Found { get; init; }
}
