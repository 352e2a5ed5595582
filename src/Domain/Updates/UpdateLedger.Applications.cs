using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Updates;

// The items of a source beside packages.
public static partial class UpdateLedger
{
    // A cluster stores the lists of all its guests as one state, and a guest may say anything.
    private const int MostTextOfItems = 64 * 1024;
    private const int LongestTextBeyond = 100;
    private const int LongestAcceptance = 200;

    private static PatchState WithApplications(PatchState summary, PatchState? known, OperationRecord ended)
    {
        var kept = summary with
        {
            Applications = known?.Applications,
            ListedAt = known?.ListedAt,
            CheckedWith = ended.Mode is PatchMode.DryRun ? ended.CheckedWith : known?.CheckedWith,
        };
        if (ended is { Work: WorkKind.Rollback, Status: OperationStatus.Succeeded })
        {
            return kept with { ListedAt = null };
        }

        if (ended is { Mode: PatchMode.DryRun, Failure: null, Findings.Applications: { } listed })
        {
            var before = ByName(known?.Applications);
            var items = listed.DistinctBy(item => item.Name).Select(item => WithEarlierNews(item, before.GetValueOrDefault(item.Name)))
                .Where(item => item.WasNewer || item.LeftAlone is not ApplicationSeen.ContainerStopped);
            return kept with { Applications = Bounded(Complete(items, known, ended)), ListedAt = ended.CompletedAt };
        }

        if (ended is { Mode: PatchMode.DryRun, Failure: null })
        {
            return kept with { Applications = null, ListedAt = null }; // a script that only counts
        }

        if (ended is not { Mode: PatchMode.Apply, StartedAt: not null } || ended.Evidence is { RolledBack: true })
        {
            return kept;
        }

        // The list is in doubt after an installation that did not finish.
        if (InstalledBy(ended) is not { } found)
        {
            return kept with { ListedAt = null };
        }

        if (known?.Applications is null && found.Applications is null)
        {
            return kept;
        }

        var merged = Bounded(Complete(Merged(known?.Applications ?? [], found), known, ended));
        var newer = merged.Count(item => item.State is ApplicationState.Newer);
        return kept with { Applications = merged, Pending = kept.Pending < newer ? newer : kept.Pending };
    }

    // These members are the server's, so whatever the guest has reported for them is replaced.
    private static IEnumerable<ApplicationSeen> Complete(IEnumerable<ApplicationSeen> items, PatchState? known, OperationRecord ended)
    {
        var before = ByName(known?.Applications);
        var now = ended.ReportedAt ?? ended.CreatedAt;
        return items.Select(item => WithHolds(item, ended) with { Repository = ended.Repositories?.GetValueOrDefault(item.Name) })
            .Select(item => MinimumAge.AddDates(item, before.GetValueOrDefault(item.Name), now));
    }

    // An installation may list only what it has touched, and asks no registry about the rest.
    private static IEnumerable<ApplicationSeen> Merged(IReadOnlyList<ApplicationSeen> known, PatchFindings found)
    {
        var listed = ByName(found.Applications);
        var changes = found.Packages.DistinctBy(change => change.Name).ToDictionary(change => change.Name);
        var failed = found.Failed.ToHashSet();
        return known.Select(After).UnionBy(listed.Values, item => item.Name);

        ApplicationSeen After(ApplicationSeen before)
        {
            var now = listed.GetValueOrDefault(before.Name);
            if (changes.TryGetValue(before.Name, out var change) && !failed.Contains(before.Name))
            {
                return WithTagsOf(before, AfterChange(before, now, change));
            }

            var isNews = now is { State: ApplicationState.Newer } || (now?.Installed is not null && now.Installed != before.Installed);
            return isNews ? WithTagsOf(before, now!) : before;
        }
    }

    // Only a check reads the list of tags.
    private static ApplicationSeen WithTagsOf(ApplicationSeen before, ApplicationSeen after)
    {
        if (after.Origin != before.Origin)
        {
            return after;
        }

        if (after.State is ApplicationState.Current && before.WhyNoTags is { } why)
        {
            return after with { State = ApplicationState.Unknown, Reason = why };
        }

        return after with { NewerTag = before.NewerTag, WhyNoTags = before.WhyNoTags };
    }

    private static ApplicationSeen AfterChange(ApplicationSeen before, ApplicationSeen? listed, PackageChange change)
    {
        if (listed is { State: ApplicationState.Newer or ApplicationState.Managed })
        {
            return listed;
        }

        var installed = listed?.Installed ?? change.To;
        var after = new ApplicationSeen(before.Name, ApplicationState.Current) { Installed = installed, Origin = before.Origin };
        if (installed == before.Newest)
        {
            return after with { Newest = installed };
        }

        // A ring installs what was tested, which may not be the newest any more.
        return after with { State = ApplicationState.Unknown, Reason = "It was not checked since its update. Check it for updates." };
    }

    // A registry that is silent today does not take back the newer image that it had yesterday.
    private static ApplicationSeen WithEarlierNews(ApplicationSeen item, ApplicationSeen? before)
    {
        var wasNewer = before is { State: ApplicationState.Newer } or { WasNewer: true };
        if (wasNewer && IsUnanswered(item, before!.Installed))
        {
            return item with { WasNewer = true, Newest = item.Newest ?? before.Newest };
        }

        return item;
    }

    private static bool HasUnansweredUpdate(PatchState summary) => summary.Applications?.Any(item => item.WasNewer) is true;

    // True when an item has no answer now, and nothing says that it has left a version.
    private static bool IsUnanswered(ApplicationSeen item, string? installedBefore)
    {
        var isSame = item.Installed is null || installedBefore is null || item.Installed == installedBefore;
        return isSame && item is { IsUnknown: true, State: not ApplicationState.BuiltLocally };
    }

    // Only a person's hold that names the source accepts an item: one for "*" is about something else.
    private static ApplicationSeen WithHolds(ApplicationSeen item, OperationRecord ended)
    {
        var holds = (ended.Exceptions ?? []).Where(hold => HoldChecks.Covers(hold.PackageNames, item.Name))
            .Where(hold => hold.Versions?.GetValueOrDefault(item.Name) is not { } undone || undone == item.Newest).ToArray();
        var accepting = holds.Where(hold => hold is { IsOfRollback: false, Versions: null }
            && !string.IsNullOrWhiteSpace(hold.Reason)
            && !hold.Id.StartsWith("group:", StringComparison.Ordinal) // the server writes its reason
            && HoldChecks.Covers(hold.PackageNames.Where(name => SourceName.IsPrefixOf(ended.Source, name)), item.Name));

        // A rate limit is temporary and may hide a new build, so the image stays unknown and is checked again.
        var cannotBeCompared = item.IsUnknown && !item.WasNewer && item.State is not ApplicationState.RateLimited;
        var canBeAccepted = cannotBeCompared || item.HasOldTag;
        var longest = canBeAccepted ? accepting.MaxBy(hold => hold.ExpiresAt ?? DateTimeOffset.MaxValue) : null;
        return item with { Held = holds is not [], Accepted = Cut(longest?.Reason, LongestAcceptance), AcceptedUntil = longest?.ExpiresAt };
    }

    private static ApplicationSeen[] Bounded(IEnumerable<ApplicationSeen> items)
    {
        var bounded = new List<ApplicationSeen>();
        var length = 0;
        foreach (var item in items.Take(ApplicationSeen.MaxCount))
        {
            var tagLength = item.NewerTag is { } newer ? newer.Tag.Length + (newer.InSameLine?.Length ?? 0) + (newer.File?.Length ?? 0) : 0;
            length += (item.Reason?.Length ?? 0) + (item.WhyNoTags?.Length ?? 0) + (item.Origin?.Length ?? 0) + tagLength;
            bounded.Add(length > MostTextOfItems ? Shortened(item) : item);
        }

        return [.. bounded];
    }

    private static ApplicationSeen Shortened(ApplicationSeen item) => item with
    {
        Reason = null,
        WhyNoTags = Cut(item.WhyNoTags, LongestTextBeyond),
        Origin = Cut(item.Origin, LongestTextBeyond),
        NewerTag = item.NewerTag is { } newer ? new(newer.Tag) { Optional = newer.Optional } : null,
    };

    private static Dictionary<string, ApplicationSeen> ByName(IReadOnlyList<ApplicationSeen>? items) =>
        (items ?? []).DistinctBy(item => item.Name).ToDictionary(item => item.Name);

    private static string? Cut(string? text, int longest) => text?.Length > longest ? PrintableText.Of(text[..longest]) : text;
}
