namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>A version in the form <c>epoch:upstream-release</c>, which dpkg, rpm and pacman share.</summary>
internal readonly ref struct VersionParts
{
    /// <summary>Splits any text.</summary>
    public VersionParts(ReadOnlySpan<char> version)
    {
        var rest = version;
        var digits = TakeDigits(ref rest);
        if (rest.StartsWith(':'))
        {
            Epoch = digits;
            version = rest[1..];
        }

        var hyphen = version.LastIndexOf('-');
        HasRelease = hyphen >= 0;
        Upstream = HasRelease ? version[..hyphen] : version;
        Release = HasRelease ? version[(hyphen + 1)..] : [];
    }

    /// <summary>The digits before the colon; empty without them, which counts as 0.</summary>
    public ReadOnlySpan<char> Epoch { get; }

    /// <summary>The version that the software's authors gave it.</summary>
    public ReadOnlySpan<char> Upstream { get; }

    /// <summary>What follows the last hyphen. Debian calls it the revision.</summary>
    public ReadOnlySpan<char> Release { get; }

    /// <summary>Whether there is a hyphen.</summary>
    public bool HasRelease { get; }

    /// <summary>Compares two runs of digits, of any length, by their values.</summary>
    public static int CompareNumbers(ReadOnlySpan<char> one, ReadOnlySpan<char> other)
    {
        one = one.TrimStart('0');
        other = other.TrimStart('0');
        return one.Length == other.Length ? one.SequenceCompareTo(other) : one.Length.CompareTo(other.Length);
    }

    /// <summary>Takes the digits that a text begins with.</summary>
    public static ReadOnlySpan<char> TakeDigits(scoped ref ReadOnlySpan<char> text) => Take(ref text, char.IsAsciiDigit);

    /// <summary>Takes the characters of one kind that a text begins with.</summary>
    public static ReadOnlySpan<char> Take(scoped ref ReadOnlySpan<char> text, Func<char, bool> belongs)
    {
        var length = 0;
        while (length < text.Length && belongs(text[length]))
        {
            length++;
        }

        var run = text[..length];
        text = text[length..];
        return run;
    }

    /// <summary>Takes a run of digits or of letters from each text, and compares them. Digits are newer than letters.</summary>
    public static int CompareNextRuns(ref ReadOnlySpan<char> one, ref ReadOnlySpan<char> other)
    {
        var isNumber = one is [>= '0' and <= '9', ..];
        var otherIsNumber = other is [>= '0' and <= '9', ..];
        if (isNumber != otherIsNumber)
        {
            return isNumber ? 1 : -1;
        }

        if (isNumber)
        {
            return CompareNumbers(TakeDigits(ref one), TakeDigits(ref other));
        }

        return Take(ref one, char.IsAsciiLetter).SequenceCompareTo(Take(ref other, char.IsAsciiLetter));
    }
}
