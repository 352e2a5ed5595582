using System.Text.Json.Nodes;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Guests;

public sealed class AuditTextsTests
{
    private const string Line = "TOKEN=hunter2 ./update";

    // printf %s 'TOKEN=hunter2 ./update' | sha256sum | cut -c1-32
    private const string Digest = "sha256:998f678311e32f0fe1171df3a302fcd6";

    [Fact]
    public void A_command_that_is_set_has_the_digest_that_the_manual_says_how_to_compute() =>
        Assert.Contains($"before command set to {Digest}", GuestSettingsChanges.Of(new(), new() { Before = new(Line) }));

    [Theory]
    [InlineData("{0}.")]
    [InlineData("Worse after the update: {0}. Not rolled back.")]
    [InlineData("the restored guest 101 fails its health checks ({0}) and stays stopped")]
    public void The_message_of_a_failure_keeps_no_secret_of_a_probe(string sentence)
    {
        Probe[] probes = [new() { Port = 80 }, new() { Url = "http://localhost/hunter2?api_key=hunter2" }, new() { Command = Line }];
        ProbeResult[] failed = [.. probes.Select(probe => new ProbeResult($"{probe}", "failed"))];

        var ofAll = AuditTexts.WithoutProbes(sentence.Replace("{0}", CheckText.Summarize(failed)));
        var ofCommand = AuditTexts.WithoutProbes(sentence.Replace("{0}", CheckText.Summarize(failed[2..])));
        Assert.DoesNotContain("hunter2", ofAll + ofCommand);
        Assert.Contains("connection to port 80: failed; http://localhost… failed; a probe's command", ofAll);
    }

    [Fact]
    public void An_ignored_probe_is_a_digest_too()
    {
        var protection = new JsonObject { ["ignore"] = new JsonArray(Line), ["tries"] = 2 };
        Assert.Equal($$"""{"ignore":["{{Digest}}"],"tries":2}""", AuditTexts.WithDigests(protection)!.ToJsonString());
    }

    [Fact]
    public void Other_messages_stay_whole()
    {
        const string Message = "Is it up? the command before the update failed: exit code 1.";
        Assert.Equal(Message, AuditTexts.WithoutProbes(Message));
    }
}
