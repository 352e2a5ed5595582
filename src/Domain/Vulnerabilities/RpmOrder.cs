namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The order of rpm. A missing epoch counts as 0, and a missing release is older than each release.</summary>
internal sealed class RpmOrder : IComparer<string>
{
    /// <summary>What can come next in a version, from the oldest to the newest.</summary>
    private enum Next
    {
        Tilde,
        End,
        Caret,
        Run,
    }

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

        if (order is 0)
        {
            order = one.HasRelease.CompareTo(other.HasRelease);
        }

        return order is 0 ? ComparePart(one.Release, other.Release) : order;
    }

    private static int ComparePart(ReadOnlySpan<char> one, ReadOnlySpan<char> other)
    {
        while (true)
        {
            var mine = SkipSeparators(ref one);
            var its = SkipSeparators(ref other);
            if (mine != its || mine is Next.End)
            {
                return mine - its;
            }

            if (mine is Next.Run)
            {
                var order = VersionParts.CompareNextRuns(ref one, ref other);
                if (order is not 0)
                {
                    return order;
                }
            }
            else
            {
                one = one[1..];
                other = other[1..];
            }
        }
    }

    private static Next SkipSeparators(ref ReadOnlySpan<char> text)
    {
        VersionParts.Take(ref text, character => !char.IsAsciiLetterOrDigit(character) && character is not ('~' or '^'));
        return text switch
        {
            [] => Next.End,
            ['~', ..] => Next.Tilde,
            ['^', ..] => Next.Caret,
            _ => Next.Run,
        };
    }
}
