using System.Xml.Linq;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Verdicts;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>All codes. A name that is in several lists has one heading, in the first, so that its anchor is its name.</summary>
internal static class CodesPage
{
    public static Page Write()
    {
        var page = new Page("Codes", "the codes of failures, obstacles, conditions and facets with cause and fix", "the code");
        CodeList[] lists = [Failures(), Facets(), .. CodeLists.All];
        foreach (var list in lists)
        {
            page.Item(Page.Link(list.Title, list.Title));
        }

        foreach (var list in lists)
        {
            var codes = list.Texts.Keys.Order(StringComparer.Ordinal).ToLookup(code => ListsWith(code).First() == list);
            page.Heading(2, list.Title);
            page.Paragraph(list.Introduction);
            if (codes[false].Any())
            {
                page.Paragraph($"These are explained further up: {string.Join(", ", codes[false].Select(code => Page.Link(code, code)))}.");
            }

            foreach (var code in codes[true])
            {
                page.Heading(3, code);
                foreach (var other in ListsWith(code))
                {
                    var text = other.Texts[code];
                    page.Paragraph((other == list ? string.Empty : $"**As {other.Singular}:** ") + Page.Escape(text.Meaning));
                    if (text.Cure is not null)
                    {
                        page.Paragraph($"**What to do:** {Page.Escape(text.Cure)}");
                    }
                }
            }
        }

        return page;

        IEnumerable<CodeList> ListsWith(string code) => lists.Where(list => list.Texts.ContainsKey(code));
    }

    private static CodeList Failures() => new(
        "Failures",
        "a failure",
        "A task that has failed or was refused has one of these in `failure.code`. Its message says more. `apt-failed`, `dnf-failed`, "
        + "`zypper-failed`, `pacman-failed`, `apk-failed`, `script-failed` and similar codes are other errors of that program: the message "
        + "has its own words.",
        FailureAdvice.All.ToDictionary(
            advice => advice.Key, advice => new CodeText($"The machine {advice.Value.Cause}. {advice.Value.Note}", advice.Value.Cure)));

    private static CodeList Facets() => new(
        "Facets",
        "a facet's code",
        "A machine's verdict is the worst of its five facets: Packages, Applications, Vulnerabilities, Restart and Release. Each has a "
        + "state and one of these codes. A facet that is not applicable or off does not count.",
        typeof(FacetCode).GetFields().ToDictionary(
            code => (string)code.GetRawConstantValue()!, code => CodeText.Of($"F:{typeof(FacetCode).FullName}.{code.Name}")));
}

/// <summary>A list of codes on the page.</summary>
/// <param name="Title">Its heading.</param>
/// <param name="Singular">The name of one entry, for a code that an earlier list has too.</param>
/// <param name="Introduction">Markdown.</param>
/// <param name="Texts">The texts by code.</param>
internal sealed record CodeList(string Title, string Singular, string Introduction, Dictionary<string, CodeText> Texts)
{
    /// <summary>Finds the codes that the sources use, for a list that has no declaration.</summary>
    public Func<IEnumerable<string>> InSources { get; init; } = () => [];
}

/// <summary>The meaning of a code, and what helps.</summary>
internal sealed record CodeText(string Meaning, string? Cure = null)
{
    /// <summary>The summary of a doc comment is the meaning, and its remarks are the cure.</summary>
    public static CodeText Of(string id) =>
        new(Sources.Summary(id), Sources.Comments[id].Elements("remarks").Select(Sources.Markdown).FirstOrDefault());
}
