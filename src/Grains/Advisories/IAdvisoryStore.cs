using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Advisories;

/// <summary>The rows of feeds. Those of a generation that was replaced stay for an hour, for readers that have not heard of that.</summary>
/// <remarks>Each method throws a <see cref="FeedMissingException"/> for a generation that is not whole: that is no empty feed.</remarks>
public interface IAdvisoryStore
{
    /// <summary>Reads the advisories of some source packages in one release. One without any is left out.</summary>
    Task<IReadOnlyDictionary<string, IReadOnlyList<Advisory>>> Read(string generation, string release, IReadOnlyCollection<string> sources);

    /// <summary>Reads all numbers of a small feed, which is the list of exploited vulnerabilities.</summary>
    Task<IReadOnlyList<CveText>> Texts(string generation);

    /// <summary>Reads what some generations say of one number.</summary>
    Task<IReadOnlyList<CveText>> Describe(IReadOnlyCollection<string> generations, string cve);
}

/// <summary>The lists of installed packages, each stored once.</summary>
public interface IPackageLists
{
    /// <summary>Reads the texts of some lists, by their ids. One that is not there is left out.</summary>
    Task<IReadOnlyDictionary<string, string>> Read(IReadOnlyCollection<string> ids);

    /// <summary>Says whether a list is there. If so, it stays for some days, whether a ledger names it or not.</summary>
    Task<bool> Renew(string id);

    /// <summary>Stores a list under the SHA-256 of its text. One that is there is renewed.</summary>
    Task Add(string id, string text);
}
