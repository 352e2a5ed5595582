using NannyOrleans.Domain.Vulnerabilities;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Advisories;

/// <summary>Keeps the feeds and the accepted risks, and tells the clusters of each change. There is one, with key 0.</summary>
[GrainInterfaceType("advisories")]
public interface IAdvisoriesGrain : IGrainWithIntegerKey
{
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
