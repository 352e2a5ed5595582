using NannyOrleans.Protocol;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The order of <c>dpkg --compare-versions</c>. A missing epoch or revision counts as 0.</summary>
internal sealed class DpkgOrder : IComparer<string>
{
    /// <inheritdoc/>
    public int Compare(string? x, string? y)
    {
        var oneText = x.AsSpan().Trim();
        var otherText = y.AsSpan().Trim();
        if (oneText.IsEmpty || otherText.IsEmpty)
        {
            return oneText.Length.CompareTo(otherText.Length); // no version is older than each version, even than "0~"
        }

        var one = new VersionParts(oneText);
        var other = new VersionParts(otherText);
        var order = VersionParts.CompareNumbers(one.Epoch, other.Epoch);
        if (order is 0)
        {
            order = DebianVersion.ComparePart(one.Upstream, other.Upstream);
        }

        return order is 0 ? DebianVersion.ComparePart(one.Release, other.Release) : order;
    }
}
