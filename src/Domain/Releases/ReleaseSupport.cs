namespace NannyOrleans.Domain.Releases;

/// <summary>Until when the release of a machine gets updates without payment.</summary>
/// <param name="Name">The release for a person, such as <c>Debian 12</c> or <c>Proxmox VE 8</c>.</param>
/// <param name="Term">What is known of its end.</param>
/// <param name="LastDay">The last day with updates; null unless the term is <see cref="ReleaseTerm.Dated"/>.</param>
public sealed record ReleaseSupport(string Name, ReleaseTerm Term, DateOnly? LastDay = null)
{
    /// <summary>The last day on which <see cref="ReleaseTerm.NoDateYet"/> is believed; null where the table does not say that.</summary>
    public DateOnly? TrustedUntil { get; init; }

    /// <summary>True for a release that came out after the table was made. Its makers may have named an end since.</summary>
    public bool IsNewerThanTable { get; init; }

    /// <summary>What is known on a day: "no date yet" becomes unknown when the table is too old to say so.</summary>
    public ReleaseSupport On(DateOnly today) => today > TrustedUntil ? this with { Term = ReleaseTerm.Unknown } : this;
}

/// <summary>What is known of the end of a release.</summary>
public enum ReleaseTerm
{
    /// <summary>The release is not in the table, or the table is too old to know its end.</summary>
    Unknown,

    /// <summary>Its last day is known.</summary>
    Dated,

    /// <summary>It is supported, and its makers have named no end yet.</summary>
    NoDateYet,

    /// <summary>It is a rolling distribution, which has no releases.</summary>
    Rolling,
}
