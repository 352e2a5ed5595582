using NannyOrleans.Domain;
using NannyOrleans.Domain.Vulnerabilities;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Advisories;

/// <summary>Keeps the feeds and the accepted risks, and tells the clusters of each change. There is one, with key 0.</summary>
[GrainInterfaceType("advisories")]
public interface IAdvisoriesGrain : IGrainWithIntegerKey
{
    /// <summary>Switches the daily downloads on or off. The first ones begin at once. Feeds that are there stay.</summary>
    [Alias("SetDownload")]
    Task SetDownload(bool download);

    /// <summary>Has all wanted feeds downloaded now; refused while downloads are off.</summary>
    [Alias("DownloadNow")]
    Task<Refusal?> DownloadNow();

    /// <summary>The same, and makes one more feed wanted until a person removes it. The release before lacks this method.</summary>
    [Alias("AskFor")]
    Task<Refusal?> AskFor(string feed);

    /// <summary>Lets a file whose rows are all stored replace its feed, or says why not.</summary>
    [Alias("TakeFile")]
    Task<Outcome<Feed>> TakeFile(StoredFile file);

    /// <summary>Removes a feed, and a person's wish for it; false when there is none of this name.</summary>
    [Alias("RemoveFeed")]
    Task<bool> RemoveFeed(string name);

    /// <summary>Removes all feeds, and switches downloads off. Accepted risks stay.</summary>
    [Alias("RemoveFeeds")]
    Task RemoveFeeds();

    /// <summary>Gives the caller the next download that is due; null when none is, or one is under way.</summary>
    /// <param name="wanted">The feeds to download.</param>
    [Alias("BeginDownload")]
    Task<DueDownload?> BeginDownload(string[] wanted);

    /// <summary>The same for the feeds that are wanted. It drops others before they turn old. The release before lacks this.</summary>
    /// <param name="addressed">The feeds that have an address.</param>
    /// <param name="needed">Those that machines need; null when that is not known now.</param>
    [Alias("BeginWanted")]
    Task<DueDownload?> BeginWanted(string[] addressed, string[]? needed);

    /// <summary>Takes that a download is still under way; false when it is not wanted any more.</summary>
    [AlwaysInterleave]
    [Alias("KeepDownloading")]
    Task<bool> KeepDownloading(string name);

    /// <summary>Takes how a download has ended.</summary>
    [Alias("EndDownload")]
    Task EndDownload(DownloadEnd ending);

    /// <summary>Drops the feeds whose rows are gone, and old downloads of releases that have ended.</summary>
    [Alias("CheckFeeds")]
    Task CheckFeeds();

    /// <summary>The feeds and their downloads, as people see them.</summary>
    [AlwaysInterleave]
    [Alias("Status")]
    Task<AdvisoryStatus> Status();

    /// <summary>What is stored.</summary>
    [AlwaysInterleave]
    [Alias("Book")]
    Task<AdvisoryBook> Book();

    /// <summary>Stores an accepted risk in the place of an earlier one for the same number and machine.</summary>
    /// <returns>What is stored now.</returns>
    [Alias("Accept")]
    Task<Domain.Outcome<AcceptedRisk>> Accept(AcceptedRisk risk);

    /// <summary>Removes an accepted risk. One that is not there changes nothing.</summary>
    [Alias("EndAcceptance")]
    Task EndAcceptance(string id);

    /// <summary>Gives successors the accepted risks of their predecessors. Idempotent.</summary>
    [Alias("MoveSettings")]
    Task MoveSettings(Domain.Settings.SettingsMove move);

    /// <summary>Drops the accepted risks of machines. Idempotent.</summary>
    [Alias("DropSettings")]
    Task DropSettings(Domain.Settings.SettingsDrop drop);

    /// <summary>What the feeds say of one number; empty when none knows it.</summary>
    [AlwaysInterleave]
    [Alias("Describe")]
    Task<IReadOnlyList<CveText>> Describe(string cve);
}
