namespace NannyOrleans.Ctl.Listings;

/// <summary>Ids by their beginnings, as a terminal shows them and a person types them.</summary>
internal static class ShortIds
{
    /// <summary>The length of a whole id.</summary>
    public const int Whole = 26;

    private const int TimeDigits = 10;

    // The millisecond and two random digits.
    private const int Shortest = TimeDigits + 2;

    private const string Digits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

    /// <summary>The length at which some ids all differ.</summary>
    public static int LengthFor(IEnumerable<string> ids)
    {
        var all = ids.Distinct().ToArray();
        var length = Shortest;
        while (all.DistinctBy(id => Begin(id, length)).Count() < all.Length)
        {
            length++;
        }

        return length;
    }

    public static string Begin(string id, int length) => id[..Math.Min(length, id.Length)];

    /// <summary>The one id that begins as typed.</summary>
    /// <param name="typed">An id, or its beginning.</param>
    /// <param name="ids">The ids that it can mean.</param>
    /// <param name="what">The word for the thing, such as <c>alert</c>.</param>
    /// <exception cref="CtlFailure">None begins so, or several do.</exception>
    public static string Find(string typed, IEnumerable<string> ids, string what)
    {
        var found = ids.Where(id => typed.Length > 0 && id.StartsWith(typed, StringComparison.OrdinalIgnoreCase)).Distinct().ToArray();
        return found switch
        {
            [var only] => only,
            [] => throw new CtlFailure($"ID: no {what} has an id that begins with '{typed}'."),
            _ => throw CtlFailure.Usage($"ID: '{typed}' is the beginning of several ids. Type more of it: {Sentences.Some(found)}"),
        };
    }

    /// <summary>The earliest time at which an id with a beginning can have been made; null when no id begins so.</summary>
    public static DateTimeOffset? TimeOf(string beginning)
    {
        var milliseconds = 0L;
        foreach (var letter in Begin(beginning, TimeDigits).ToUpperInvariant().PadRight(TimeDigits, '0'))
        {
            var digit = Digits.IndexOf(letter, StringComparison.Ordinal);
            if (digit < 0)
            {
                return null;
            }

            milliseconds = (milliseconds * Digits.Length) + digit;
        }

        var isTime = milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
        return isTime ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;
    }
}
