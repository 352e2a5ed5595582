using System.Net;
using System.Text.Encodings.Web;

namespace NannyOrleans.Api.Http;

/// <summary>The few pages that work without scripts, in the dashboard's design. Nothing stands in them that was not encoded.</summary>
internal static class Pages
{
    /// <summary>What such a page may load. Where its forms may lead is to be added.</summary>
    public const string Sources = "default-src 'none'; style-src 'self'; img-src 'self'; font-src 'self'";

    /// <summary>The attributes of an input that takes text exactly as it is typed.</summary>
    public const string AsTyped = "autocapitalize=\"off\" autocorrect=\"off\" spellcheck=\"false\"";

    /// <summary>The logo with the product's name.</summary>
    public const string Brand = """<p class="brand lead"><img src="/favicon.svg" alt="" width="26" height="26">NannyOrleans</p>""";

    /// <summary>Text as it may stand in a page.</summary>
    public static string Encode(string? text) => HtmlEncoder.Default.Encode(text ?? string.Empty);

    /// <summary>What a person has to be told before the rest.</summary>
    public static string Alert(string? problem) =>
        problem is null ? string.Empty : $"""<p class="note urgent said" role="alert">{Encode(problem)}</p>""";

    /// <summary>A page of one card.</summary>
    public static IResult Html(string title, string body, HttpStatusCode status) => new Document(
        title,
        $"""
        <main class="still">{Brand}
        <div class="card padded"><h1>{Encode(title)}</h1>
        {body}
        </div></main>
        """,
        status);

    /// <summary>A page that is meant to be printed. It brings its own heading, and is sent part by part.</summary>
    public static IResult Paper(string title, IEnumerable<string> body) => new LongDocument(title, body);

    private static string Start(HttpContext http, string title)
    {
        var scheme = http.Request.Cookies["nanny_scheme"];
        var schemeAttribute = scheme is "light" or "dark" ? $" data-scheme=\"{scheme}\"" : string.Empty;
        return $"""
            <!doctype html>
            <html lang="en"{schemeAttribute}><head><meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1"><meta name="color-scheme" content="light dark">
            <link rel="icon" href="/favicon.svg" type="image/svg+xml">
            <link rel="stylesheet" href="/css/tokens.css"><link rel="stylesheet" href="/css/frame.css">
            <link rel="stylesheet" href="/css/components.css"><link rel="stylesheet" href="/pages.css">
            <title>{Encode(title)} · NannyOrleans</title></head>
            <body>
            """;
    }

    private const string ContentType = "text/html; charset=utf-8";
    private const string End = "</body></html>";

    private sealed class Document(string title, string body, HttpStatusCode status) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext) =>
            Results.Content($"{Start(httpContext, title)}{body}{End}", ContentType, statusCode: (int)status).ExecuteAsync(httpContext);
    }

    private sealed class LongDocument(string title, IEnumerable<string> body) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            var parts = body.Prepend($"""{Start(httpContext, title)}<main class="paper">""").Append($"</main>{End}");
            return new StreamedText(ContentType, parts).ExecuteAsync(httpContext);
        }
    }
}
