using System.Text;
using NannyOrleans.Contracts;

namespace NannyOrleans.Api.Http;

/// <summary>
/// What a caller should know about a request that has succeeded, above all that it did nothing; a parameter of a handler. It is sent in a
/// header, since many such answers have no body.
/// </summary>
/// <param name="response">The answer.</param>
internal sealed class AnswerNotice(HttpResponse response)
{
    /// <summary>The header. Its text is percent-encoded where it is not printable ASCII.</summary>
    public const string Header = "X-Notice";

    private const int Longest = 1000;

    /// <summary>All that was said; null when nothing was.</summary>
    public string? Text { get; private set; }

    /// <summary>Called by ASP.NET Core to make the parameter.</summary>
    public static ValueTask<AnswerNotice?> BindAsync(HttpContext context) => ValueTask.FromResult<AnswerNotice?>(new(context.Response));

    /// <summary>The text in an answer's headers; null when there is none.</summary>
    public static string? Read(IHeaderDictionary headers) => headers[Header] is [{ } text] ? Uri.UnescapeDataString(text) : null;

    /// <summary>Says that the request has changed nothing, and why.</summary>
    public void NothingChanged(string why) => Say($"{why} Nothing was changed.");

    /// <summary>Adds sentences; null adds none.</summary>
    public void Say(string? sentences)
    {
        if (sentences is null)
        {
            return;
        }

        Text = Text is null ? sentences : $"{Text} {sentences}";
        response.Headers[Header] = string.Concat(Text.EnumerateRunes().Take(Longest).Select(Encoded));
    }

    /// <summary>Says how a time of the request was read, where that can be in doubt.</summary>
    public void SayTime(string field, string? text, DateTimeOffset now, TimeZoneInfo? zone = null) =>
        Say(TimeFields.Understood(field, text, now, zone));

    private static string Encoded(Rune rune) =>
        rune.Value is >= ' ' and <= '~' and not '%' ? rune.ToString() : Uri.EscapeDataString(rune.ToString());
}
