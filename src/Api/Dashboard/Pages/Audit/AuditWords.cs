using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Audit;

/// <summary>An action of the audit log in the words of the dashboard. The log keeps its codes, and the filter takes them.</summary>
internal static class AuditWords
{
    private static readonly (string Code, string Words)[] Words =
    [
        ("patch dry-run", "check"), ("patch apply", "installation"), ("package-exception", "hold"),
        ("campaign", "rolling update"), ("operation", "task"), ("job", "task"), ("patch", "check or installation"), ("reboot", "restart"),
    ];

    /// <summary>Such as <c>Add hold</c>, or <c>Queue task: rollback</c>.</summary>
    public static string Of(string action, string? detail)
    {
        var words = action;
        if (detail?.Split([", ", ": ", "; "], StringSplitOptions.None) is [var task, var work, ..]
            && task.StartsWith("operation ", StringComparison.Ordinal))
        {
            words = $"{words}: {work}";
        }

        words = Words.Aggregate(words, (text, one) => text.Replace(one.Code, one.Words, StringComparison.Ordinal));
        return Wording.Capital(words.Replace('-', ' '));
    }
}
