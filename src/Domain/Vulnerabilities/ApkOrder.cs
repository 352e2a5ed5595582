namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The order of apk, whose versions are <c>number{.number}{letter}{_suffix{number}}{~hash}{-rN}</c>.</summary>
internal sealed class ApkOrder : IComparer<string>
{
    /// <summary>What can come next in a version. Where two versions differ in that, the later member is the newer.</summary>
    private enum Piece
    {
        Alpha,
        Beta,
        Pre,
        Rc,

        /// <summary>The rest of a text that breaks the rules.</summary>
        Invalid,
        End,
        Build,
        Hash,
        SuffixNumber,
        Cvs,
        Svn,
        Git,
        Hg,
        Patch,
        Letter,

        /// <summary>A number after a dot that begins with 0. It is ordered like decimal places: 1.05 is older than 1.1.</summary>
        Fraction,
        Number,
        Start,
    }

    /// <inheritdoc/>
    public int Compare(string? x, string? y)
    {
        ReadOnlySpan<char> one = x;
        ReadOnlySpan<char> other = y;
        var previous = Piece.Start;
        while (true)
        {
            var mine = Take(ref one, previous, out var myText);
            var its = Take(ref other, previous, out var itsText);
            if (mine != its || mine is Piece.End)
            {
                return mine - its;
            }

            var isNumber = mine is Piece.Number or Piece.SuffixNumber or Piece.Build;
            var order = isNumber ? VersionParts.CompareNumbers(myText, itsText) : myText.SequenceCompareTo(itsText);
            if (order is not 0 || mine is Piece.Invalid)
            {
                return order;
            }

            previous = mine;
        }
    }

    private static Piece Take(scoped ref ReadOnlySpan<char> text, Piece previous, out ReadOnlySpan<char> value)
    {
        var afterNumber = previous is Piece.Number or Piece.Fraction;
        var afterSuffix = previous is <= Piece.Rc or (>= Piece.Cvs and <= Piece.Patch);
        var beforeHash = previous is not (Piece.Start or Piece.Hash or Piece.Build);
        switch (text)
        {
            case [] when previous is not Piece.Start:
                value = [];
                return Piece.End;
            case [>= '0' and <= '9', ..] when previous is Piece.Start || afterSuffix:
                value = VersionParts.TakeDigits(ref text);
                return afterSuffix ? Piece.SuffixNumber : Piece.Number;
            case ['.', >= '0' and <= '9', ..] when afterNumber:
                text = text[1..];
                value = VersionParts.TakeDigits(ref text);
                return value[0] is '0' ? Piece.Fraction : Piece.Number;
            case [>= 'a' and <= 'z', ..] when afterNumber:
                value = text[..1];
                text = text[1..];
                return Piece.Letter;
            case ['_', ..] when beforeHash:
                text = text[1..];
                value = VersionParts.Take(ref text, char.IsAsciiLetterLower);
                return Suffix(value);
            case ['~', _, ..] when beforeHash && char.IsAsciiHexDigitLower(text[1]):
                text = text[1..];
                value = VersionParts.Take(ref text, char.IsAsciiHexDigitLower);
                return Piece.Hash;
            case ['-', 'r', >= '0' and <= '9', ..] when previous is not (Piece.Start or Piece.Build):
                text = text[2..];
                value = VersionParts.TakeDigits(ref text);
                return Piece.Build;
            default:
                value = text;
                return Piece.Invalid;
        }
    }

    private static Piece Suffix(ReadOnlySpan<char> word) => word switch
    {
        "alpha" => Piece.Alpha,
        "beta" => Piece.Beta,
        "pre" => Piece.Pre,
        "rc" => Piece.Rc,
        "cvs" => Piece.Cvs,
        "svn" => Piece.Svn,
        "git" => Piece.Git,
        "hg" => Piece.Hg,
        "p" => Piece.Patch,
        _ => Piece.Invalid,
    };
}
