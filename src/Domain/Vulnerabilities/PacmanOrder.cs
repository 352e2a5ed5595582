namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>
/// The order of pacman's <c>vercmp</c>. It differs from rpm's: <c>1.0rc</c> is older than <c>1.0</c>, <c>~</c> and <c>^</c> only separate,
/// more separators are newer, and releases count only when both versions have one.
/// </summary>
internal sealed class PacmanOrder : IComparer<string>
{
    /// <inheritdoc/>
    public int Compare(string? x, string? y)
    {
        var one = new VersionParts(x);
        var other = new VersionParts(y);
        var order = VersionParts.CompareNumbers(one.Epoch, other.Epoch);
        if (order is 0)
        {
            order = ComparePart(one.Upstream, other.Upstream);
        }

        if (order is 0 && one.HasRelease && other.HasRelease)
        {
            order = ComparePart(one.Release, other.Release);
        }

        return order;
    }

    private static int ComparePart(ReadOnlySpan<char> one, ReadOnlySpan<char> other)
    {
        while (!one.IsEmpty && !other.IsEmpty)
        {
            var separators = SkipSeparators(ref one).CompareTo(SkipSeparators(ref other));
            if (one.IsEmpty || other.IsEmpty)
            {
                break;
            }

            var order = separators is 0 ? VersionParts.CompareNextRuns(ref one, ref other) : separators;
            if (order is not 0)
            {
                return order;
            }
        }

        return WeightOfRest(one).CompareTo(WeightOfRest(other));
    }

    private static int SkipSeparators(ref ReadOnlySpan<char> text) =>
        VersionParts.Take(ref text, character => !char.IsAsciiLetterOrDigit(character)).Length;

    /// <summary>Letters that are left over mark a version before the release; all else marks one after it.</summary>
    private static int WeightOfRest(ReadOnlySpan<char> rest)
    {
        if (rest.IsEmpty)
        {
            return 0;
        }

        return char.IsAsciiLetter(rest[0]) ? -1 : 1;
    }
}
