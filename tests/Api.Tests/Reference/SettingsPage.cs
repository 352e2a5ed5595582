using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.RegularExpressions;
using NannyOrleans.Api.Http;
using NannyOrleans.Silo;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>
/// The settings: the properties of each class whose summary names its section, and the tags <c>setting</c> in all other doc comments.
/// </summary>
internal static partial class SettingsPage
{
    public static Page Write()
    {
        var page = new Page("Settings", "each setting in the files of the server and the agent, with its default", "their declarations");
        page.Heading(2, "The server");
        page.Paragraph("Write a setting into `/etc/nannyorleans/nannyorleans.env`, such as `NANNY_Silo__UpdateChecks=weekly`, and run "
            + "`systemctl restart nanny-api`. Names with `Silo` also apply to a single server.");
        Setting[] server = [.. OfSections(), .. Tagged(isAgent: false)];
        var unexplained = Sources.Files("*.cs").Where(text => OwnReading().IsMatch(text) && !text.Contains("<setting "));
        Assert.True(!unexplained.Any(), $"A file reads a setting and has no <setting> in a doc comment:\n{unexplained.FirstOrDefault()}");
        Write(page, server.OrderBy(setting => setting.Name, StringComparer.OrdinalIgnoreCase));

        page.Heading(2, "The agent");
        page.Paragraph("Write a key into `/etc/nannyagent/config.yml`, such as `metrics_interval: 1m`, and run "
            + "`systemctl restart nannyagent`. An unknown key or a wrong value is an error.");
        var agent = Tagged(isAgent: true).OrderBy(setting => setting.Name, StringComparer.Ordinal).ToArray();
        var keys = Sources.Find("Agent/AgentConfig.cs", @"(?<=string\[\] Keys =[^;]*)""(\w+)""");
        Assert.Equal(keys.Order(StringComparer.Ordinal), agent.Select(setting => setting.Name));
        Write(page, agent);
        return page;
    }

    private static void Write(Page page, IEnumerable<Setting> settings)
    {
        foreach (var (name, usual, text) in settings)
        {
            page.Heading(3, $"`{name}`");
            page.Paragraph(text);
            page.Paragraph($"**Default:** {usual}");
        }
    }

    private static IEnumerable<Setting> OfSections()
    {
        var sections = Sources.Files("*.cs").Sum(text => SectionReading().Count(text));
        var types = new[] { typeof(LimitOptions), typeof(SiloOptions) }.SelectMany(type => type.Assembly.GetTypes())
            .Select(type => (Type: type, Section: SectionName().Match(string.Concat(Sources.Comments[$"T:{type.FullName}"]))))
            .Where(named => named.Section.Success).ToArray();
        Assert.True(types.Length == sections, "The summary of each class of settings must end with: Section <c>NAME</c>.");
        return from named in types
               let usual = Activator.CreateInstance(named.Type)
               from property in named.Type.GetProperties()
               where property.SetMethod is { IsPublic: true }
               select Of(named.Section.Groups[1].Value, property, property.GetValue(usual));
    }

    private static Setting Of(string section, PropertyInfo property, object? value)
    {
        var text = Sources.Summary($"P:{property.DeclaringType!.FullName}.{property.Name}");
        if (property.GetCustomAttribute<RangeAttribute>() is { } range)
        {
            text += $" From {range.Minimum} to {range.Maximum}.";
        }

        var name = $"NANNY_{section}__{property.Name}";
        return value switch
        {
            null or "" => new(name, "none", text),
            IReadOnlyDictionary<string, string> => new($"{name}__NAME", "none", text),
            bool or Enum => new(name, $"`{value}`".ToLowerInvariant(), text),
            _ => new(name, $"`{value}`", text),
        };
    }

    private static IEnumerable<Setting> Tagged(bool isAgent) =>
        from comments in Sources.Comments
        where !comments.Key.Contains("#ctor", StringComparison.Ordinal) // it has a copy of its record's comment
        where comments.Key.Contains(":NannyOrleans.Agent.", StringComparison.Ordinal) == isAgent
        from tag in comments.SelectMany(comment => comment.Elements("setting"))
        select new Setting(tag.Attribute("name")!.Value, tag.Attribute("default")!.Value, Sources.Markdown(tag));

    [GeneratedRegex(@"Section <c>(\w+)</c>\.\s*</summary>")]
    private static partial Regex SectionName();

    [GeneratedRegex(@"\bSection\.Read(<\w+>)?\(configuration")]
    private static partial Regex SectionReading();

    [GeneratedRegex(@"\bSection\.Text\(configuration")]
    private static partial Regex OwnReading();

    private sealed record Setting(string Name, string Default, string Text);
}
