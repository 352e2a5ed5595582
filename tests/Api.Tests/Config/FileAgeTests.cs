using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using NannyOrleans.Api.Config;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Tests.Config;

/// <summary>Which settings an older file leaves alone.</summary>
[Golden]
public sealed class FileAgeTests
{
    private const string Stored = """
        {"action":"reboot","options":{"old_code":true,"protection":{"revert":true},"reboot_server":true,"remove_old_kernels":false}}
        """;

    [Fact]
    public void Each_setting_was_in_the_first_files_or_is_listed_as_a_later_one()
    {
        var first = File.ReadAllLines(Path.Combine(BuiltProgram.Repository, "tests", "Golden", "settings", "version-1.txt"));
        var later = FileAge.LaterSettings.Select(setting => $"{setting.Section}.{setting.Path}");
        string[] ofPolicies = ["update_policies.machine", "update_policies.cluster", "update_policies.policy"];
        var shape = typeof(Section).GetProperty("Shape", BindingFlags.Instance | BindingFlags.NonPublic)!;
        var fields = Planning.SectionsOf(null!)
            .SelectMany(section => List(section.Name, (Dictionary<string, Type>)shape.GetValue(section)!));
        var options = Enum.GetValues<ScheduleAction>().SelectMany(action => List("schedules.options", ScheduledCall.ListOptions(action)));

        var unlisted = fields.Concat(options).Except([.. first, .. later, .. ofPolicies]).Order(StringComparer.Ordinal).ToArray();

        Assert.True(unlisted is [], $"Add these to FileAge.LaterSettings, with an unreleased version:\n{string.Join('\n', unlisted)}");
    }

    [Theory]
    [InlineData(1, "{}", "old_code protection.revert remove_old_kernels reboot_server")]
    [InlineData(1, """{"protections":[{"revert":true}]}""", "old_code protection.revert remove_old_kernels reboot_server")]
    [InlineData(2, "{}", "protection.revert remove_old_kernels reboot_server")]
    [InlineData(2, """{"update_policies":[]}""", "protection.revert remove_old_kernels reboot_server")]
    [InlineData(3, """{"schedules":["text",{"options":7}],"groups":7}""", "")]
    public void A_file_is_as_old_as_its_version_whichever_settings_it_names(int version, string document, string expected)
    {
        var kept = new FileAge(Parse(document), version).KeepUnknown("schedules", Parse(Stored), Parse("""{"action":"reboot"}"""));

        Assert.Equal(expected, string.Join(' ', kept.Select(path => path["options.".Length..])));
    }

    [Fact]
    public void A_schedule_that_gets_another_action_keeps_no_option() =>
        Assert.Empty(new FileAge([], 1).KeepUnknown("schedules", Parse(Stored), Parse("""{"action":"check"}""")));

    private static JsonObject Parse(string json) => JsonNode.Parse(json)!.AsObject();

    private static IEnumerable<string> List(string prefix, Dictionary<string, Type> fields) => fields.SelectMany(field =>
    {
        var type = Fields.Json.GetTypeInfo(field.Value).ElementType ?? field.Value;
        var path = $"{prefix}.{field.Key}";
        return Fields.Json.GetTypeInfo(type).Kind is JsonTypeInfoKind.Object ? List(path, Shapes.Of(type)) : [path];
    });
}
