using NannyOrleans.Readers;

namespace NannyOrleans.Ctl;

/// <summary>Makes messages of texts that come from elsewhere.</summary>
internal static class Sentences
{
    /// <summary>The texts one after the other. Each but the last ends with a full stop, so that they do not run together.</summary>
    public static string Join(params string?[] texts)
    {
        var present = texts.Where(text => !string.IsNullOrWhiteSpace(text)).Select(text => text!.Trim().ReplaceLineEndings(" ")).ToArray();
        for (var place = 0; place < present.Length - 1; place++)
        {
            if (present[place][^1] is not ('.' or '!' or '?' or ':'))
            {
                present[place] += ".";
            }
        }

        return string.Join(' ', present);
    }

    /// <summary>Names with commas, ten at most.</summary>
    public static string Some(IReadOnlyList<string> names) => Wording.FirstOf(names, names.Count <= 10 ? 10 : 9);

    /// <summary>All names with commas; null when there are none, or they are not known.</summary>
    public static string? All(IReadOnlyList<string>? names) => names is [_, ..] ? string.Join(", ", names) : null;

    /// <summary>Says on standard error that something may not be what the person means. The command goes on.</summary>
    public static void Warn(string text) => Console.Error.WriteLine(Safe.Line($"Warning: {text}"));
}
