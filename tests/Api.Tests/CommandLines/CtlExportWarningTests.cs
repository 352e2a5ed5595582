using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Config;

namespace NannyOrleans.Api.Tests.CommandLines;

public sealed class CtlExportWarningTests
{
    [Theory]
    [InlineData("""{"targets":[{"name":"push","template":"{\"token\":\"hunter2\"}"}]}""", "targets.template (push)")]
    [InlineData("""{"protections":[{"machine":"shop","probes":[{"command":"hunter2"}]}]}""", "protections.probes.command (shop)")]
    [InlineData("""{"protections":[{"scope":"default","probes":[{"url":"http://a?hunter2"}]}]}""", "protections.probes.url (default)")]
    [InlineData("""{"guest_settings":[{"machine":"shop","after":{"command":"hunter2"}}]}""", "guest_settings.after.command (shop)")]
    [InlineData("""{"guest_settings":[{"machine":"a","applications":[{"update_command":"hunter2"}]}]}""", "update_command (a)")]
    [InlineData("""{"protections":[{"machine":"shop","ignore":["command hunter2"]}]}""", "protections.ignore (shop)")]
    [InlineData("""{"holds":[{"machine":"shop","reason":"hunter2"}]}""", "holds.reason (shop)")]
    public void A_field_with_free_text_is_named_without_its_text(string document, string named)
    {
        var warning = FreeTexts.Warning(JsonNode.Parse(document)!.AsObject());
        Assert.Contains(named, warning);
        Assert.DoesNotContain("hunter2", warning);
    }

    [Fact]
    public void Variables_names_and_numbers_get_no_warning()
    {
        const string Document = """
            {"format":1,"targets":[{"name":"phone","url":"${A}","secret":"${B}"}],"freezes":[{"name":"team","url":"${C}"}],
             "protections":[{"machine":"shop","probes":[{"port":80}]}]}
            """;
        Assert.Null(FreeTexts.Warning(JsonNode.Parse(Document)!.AsObject()));
    }
}
