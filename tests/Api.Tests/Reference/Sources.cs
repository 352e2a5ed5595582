using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>Reads the product's source files, and the doc comments that the compiler has collected from them.</summary>
internal static class Sources
{
    private static readonly string Folder = $"{BuiltProgram.Repository}/src";

    private static readonly string[] Documented =
    [
        "Api/nanny-api", "Silo/nanny-silo", "Ctl/nannyctl", "Agent/nannyagent", "Contracts/NannyOrleans.Contracts",
        "Domain/NannyOrleans.Domain", "Protocol/NannyOrleans.Protocol",
    ];

    private static readonly ConcurrentDictionary<string, string[]> Read = new();

    /// <summary>The doc comments by their ids, such as <c>F:NannyOrleans.Ctl.ExitCodes.Done</c>.</summary>
    public static ILookup<string, XElement> Comments { get; } = Documented.Select(name => name.Split('/'))
        .Select(name => XDocument.Load(
            $"{Folder}/{name[0]}/{BuiltProgram.Output}{name[1]}.xml", LoadOptions.PreserveWhitespace))
        .SelectMany(document => document.Descendants("member"))
        .ToLookup(member => member.Attribute("name")!.Value);

    /// <summary>The summary of a member as Markdown.</summary>
    public static string Summary(string id) =>
        Markdown(Comments[id].FirstOrDefault()?.Element("summary") ?? throw new InvalidOperationException($"{id} has no summary."));

    /// <summary>A part of a doc comment as Markdown.</summary>
    public static string Markdown(XElement part) => Page.Escape(string.Concat(part.Nodes().Select(node => node switch
    {
        XText text => text.Value,
        XElement { IsEmpty: false } code => $"`{code.Value}`",
        _ => throw new InvalidOperationException($"A reader of the reference can't follow {node}. Write it in words: {part}"),
    })));

    /// <summary>The texts of the files that a pattern such as <c>Scripts/release*.sh</c> finds in its folder of src and below.</summary>
    public static string[] Files(string pattern) => Read.GetOrAdd(pattern, _ =>
    [
        .. Directory
            .GetFiles($"{Folder}/{Path.GetDirectoryName(pattern)}", Path.GetFileName(pattern), SearchOption.AllDirectories)
            .Where(file => !file.Contains("/obj/", StringComparison.Ordinal)).Select(File.ReadAllText),
    ]);

    /// <summary>The first group of each match of an expression in those files.</summary>
    public static IEnumerable<string> Find(string pattern, string expression)
    {
        var regex = new Regex(expression, RegexOptions.Multiline);
        return Files(pattern).SelectMany(text => regex.Matches(text)).Select(match => match.Groups[1].Value);
    }
}
