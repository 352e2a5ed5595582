using System.Diagnostics.CodeAnalysis;

namespace NannyOrleans.Domain.Compliance;

/// <summary>Keeps one copy of each text. The rows of a report repeat few names and versions, which would be most of its memory.</summary>
public sealed class SharedTexts
{
    private readonly HashSet<string> known = [];

    /// <summary>Gives the first copy of a text.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public string? Of(string? text)
    {
        if (text is null)
        {
            return null;
        }

        if (known.TryGetValue(text, out var first))
        {
            return first;
        }

        known.Add(text);
        return text;
    }
}
