using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Guests;

/// <summary>What is known of one machine's updates, source by source.</summary>
/// <param name="Patches">Its packages; null when they were never checked.</param>
/// <param name="OtherSources">The other sources that were checked; null for none.</param>
public sealed record MachineUpdates(PatchState? Patches, IReadOnlyList<PatchState>? OtherSources)
{
    /// <summary>All sources that were checked, packages first.</summary>
    public IEnumerable<PatchState> All => (OtherSources ?? []).Prepend(Patches).OfType<PatchState>();

    /// <summary>The failure that needs a person; null when no source has one.</summary>
    public FailedPatch? Trouble =>
        Watch?.Failure ?? Patches?.Trouble ?? OtherSources?.FirstOrDefault(summary => summary.Trouble is not null)?.Trouble;

    /// <summary>The update that is not known to be good yet, one that has made the machine worse first; null when there is none.</summary>
    public UpdateWatch? Watch
    {
        get
        {
            if (OtherSources is null)
            {
                return Patches?.Watch;
            }

            return All.Select(summary => summary.Watch).OfType<UpdateWatch>().MaxBy(watch => watch.IsUnhealthy);
        }
    }

    /// <summary>Why the last installation failed; null when it did not, or a person cancelled it.</summary>
    public Refusal? InstallFailure =>
        All.Select(summary => summary.FailedInstall?.Failure).FirstOrDefault(failure => failure is { Code: not "cancelled" });

    /// <summary>Adds up a figure of the sources beside packages; null when none was checked, or one could not tell.</summary>
    public int? SumOfOthers(Func<PatchState, int?> figure)
    {
        if (OtherSources is null || OtherSources.Any(summary => figure(summary) is null))
        {
            return null;
        }

        return OtherSources.Sum(figure);
    }

    /// <summary>Lists the other sources that have updates; null if there are none, or one of them can't be installed.</summary>
    public string[]? ListInstallableSources(bool allowsCommands)
    {
        string[] pending = [.. (OtherSources ?? []).Where(summary => summary.Pending > 0).Select(summary => summary.Source)];
        return pending is [] || (!allowsCommands && pending.Any(source => UpdateSourceKind.Of(source).NeedsCommands)) ? null : pending;
    }

    /// <summary>Why the updates of a source beside packages are not known; null when those of all are.</summary>
    public Refusal? WhyOthersAreUnknown()
    {
        if (OtherSources?.FirstOrDefault(summary => summary.Pending is null) is not { } unknown)
        {
            return null;
        }

        if (unknown.Trouble?.Failure is { } failure)
        {
            return new(failure.Code, $"{unknown.Source}: {failure.Message}");
        }

        return new("not-checked", $"{unknown.Source}: it has not been checked since its last installation.");
    }

    /// <summary>Finds what is known of one source; null when it was never checked.</summary>
    public PatchState? Of(string source)
    {
        if (source is SourceName.Packages)
        {
            return Patches;
        }

        return OtherSources?.FirstOrDefault(summary => summary.Source == source);
    }

    /// <summary>Replaces what is known of one source.</summary>
    public MachineUpdates With(PatchState summary)
    {
        if (summary.Source is SourceName.Packages)
        {
            return this with { Patches = summary };
        }

        return this with { OtherSources = [.. (OtherSources ?? []).Where(other => other.Source != summary.Source), summary] };
    }
}
