using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Gathers what is known of the sources beside packages on a node or guest.</summary>
/// <param name="Updates">Its ledger.</param>
/// <param name="Access">What an administrator has set for it.</param>
/// <param name="Now">The server's clock.</param>
/// <param name="StandsFor">For how long what a check has seen stands.</param>
public sealed record ViewApplications(MachineUpdates Updates, GuestAccess? Access, DateTimeOffset Now, TimeSpan StandsFor)
{
    /// <summary>Why no image is known of a machine that may not ask registries.</summary>
    public const string RegistriesOff =
        "Its images are not compared: asking registries is off. An administrator can switch it on in the guest settings: ask_registries.";

    private const string Check = "Check them for updates.";

    private bool IsHost { get; init; }

    private bool IsStopped { get; init; }

    // Its facet is not known then. Its rows keep what the last check has found.
    private bool IsUnreported { get; init; }

    // Why no list of it counts now, however new it is.
    private string? Doubt { get; init; }

    /// <summary>Those of a host, or of a machine with an agent of its own.</summary>
    public static ViewApplications Of(NodeView node, bool isMachine, DateTimeOffset now, TimeSpan standsFor) =>
        new(node.Updates, node.Access, now, standsFor)
        {
            IsHost = !isMachine,
            Doubt = node.Status is NodeStatus.Offline ? "its agent does not report. Start the agent." : null,
        };

    /// <summary>Those of a guest.</summary>
    public static ViewApplications Of(GuestView guest, DateTimeOffset now, TimeSpan standsFor) =>
        new(guest.Updates, guest.Access, now, standsFor)
        {
            IsStopped = guest.Status is GuestStatus.Stopped,
            IsUnreported = guest.Status is GuestStatus.Unknown,
            Doubt = guest.ClaimedBy is null ? null : $"it {FailureAdvice.Of(NumberClaims.Code).Cause}.",
        };

    /// <summary>The facts of its facet.</summary>
    public ApplicationFacts Facts()
    {
        var search = this switch
        {
            { IsHost: true } => SourceSearch.Host,
            { Updates.Patches.SourcesSeen: not null } => SourceSearch.Done,
            { Updates.Patches: null or { Failure: not null, System: null } } => SourceSearch.NotChecked,
            _ => SourceSearch.NotSaid,
        };
        var known = (Updates.OtherSources ?? []).Select(summary => summary.Source);
        var had = UpdateSourceList.FoundByCheck.Select(kind => kind.Name)
            .Where(source => !IsHost && MachineSources.Has(Updates, Access, source));
        return new([.. had.Union(known).Select(FactsOf)], search)
        {
            Unhealthy = Updates.OtherSources?.Select(ViewVerdicts.FindHealthProblem).FirstOrDefault(problem => problem is not null),
        };
    }

    /// <summary>Why the list of a source does not count now, with the cure; null when it does.</summary>
    public string? WhyUnknown(string source)
    {
        if (MachineSources.IsSwitchedOff(Access, source))
        {
            return RegistriesOff;
        }

        var cause = Doubt ?? CauseOf(Updates.Of(source));
        return cause is null ? null : $"Its {UpdateSourceKind.Of(source).Title} are not known: {cause}";
    }

    /// <summary>
    /// The items of a source, without the acceptances whose holds end. A view is kept for an hour, so an acceptance stops counting at
    /// the start of the hour in which it ends.
    /// </summary>
    public IReadOnlyList<ApplicationSeen> ItemsOf(PatchState summary)
    {
        var items = summary.Applications ?? [];
        if (!items.Any(IsEnding))
        {
            return items;
        }

        return [.. items.Select(item => IsEnding(item) ? item with { Accepted = null, AcceptedUntil = null } : item)];

        bool IsEnding(ApplicationSeen item) => item.AcceptedUntil < Now.AddHours(1);
    }

    private SourceFacts FactsOf(string source)
    {
        if (IsUnreported && Doubt is null && !MachineSources.IsSwitchedOff(Access, source))
        {
            return new(source, [], 0, $"Its {UpdateSourceKind.Of(source).Title} are not known: no host reports it now.");
        }

        var summary = Updates.Of(source);
        var why = WhyUnknown(source);
        if (why is not null)
        {
            // A newer version that an installation has left is there, whatever else is not known.
            var isRecent = Doubt is null && summary is { Applied: true, Pending: > 0 } && Now - summary.At <= StandsFor;
            var newer = isRecent ? summary!.Applications?.Where(item => item.State is ApplicationState.Newer) : null;
            return new(source, [.. newer ?? []], isRecent ? summary!.Pending!.Value : 0, why);
        }

        var items = ItemsOf(summary!);
        var pending = Math.Max(summary!.Pending ?? 0, items.Count(item => item.State is ApplicationState.Newer));
        string[] unlisted = UpdateSourceKind.Of(source).NeedsCommands ? [.. Unlisted(source, items)] : [];
        var whyUnlisted = unlisted is [] ? null : $"These applications were not checked yet: {string.Join(", ", unlisted)}. {Check}";
        return new(source, items, pending, whyUnlisted);
    }

    private IEnumerable<string> Unlisted(string source, IReadOnlyList<ApplicationSeen> items) =>
        (Access?.Applications ?? []).Where(name => items.All(item => item.Name != $"{source}:{name}"));

    private string? CauseOf(PatchState? summary)
    {
        var cure = IsStopped ? "It does not run. Start it, and check them for updates." : Check;
        if (summary is null)
        {
            return $"they were never checked. {cure}";
        }

        if (summary.Failure is { } failure)
        {
            var what = summary.Applied ? "installation" : "check";
            return $"the last {what} has failed. {Digests.Shorten(failure.Message)}";
        }

        var listedAt = summary.Applications is null ? summary.At : summary.ListedAt;
        if (summary.Pending is null || listedAt is null)
        {
            return $"they were not checked since the last update or rollback. {cure}";
        }

        return Now - listedAt > StandsFor ? $"they were not checked lately. {cure}" : null;
    }
}
