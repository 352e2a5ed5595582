using System.Text.Json;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Api.Tests.Audit;

[NotQuick]
public sealed class AuditedSecretsTests(SharedServer shared)
{
    private const string Group = "audited-secrets";

    [Fact]
    public async Task Probes_and_templates_are_written_down_as_digests_through_every_way_in()
    {
        const string Template = """{"token":"hunter2"}""";
        const string Scope = $"group:{Group}";
        var admin = shared.Admin;
        (await Put($"groups/{Group}", new { tags = Group.Split(',') })).Is(200);
        (await Put($"protections/{Scope}", new { probes = Probes("route") })).Is(200);
        var patch = new { agent_id = Group, mode = "apply", protection = new { probes = Probes("refused") } };
        (await admin.PostJson("/api/patches", patch)).Is(400);
        var document = new
        {
            protections = new[] { new { scope = Scope, probes = Probes("file") } },
            targets = new[] { new { name = Group, kind = "webhook", url = "http://127.0.0.1:1/hook", template = Template } },
        };
        (await admin.PostJson("/api/config/apply", new { document })).Is(200);
        foreach (var path in (string[])[$"notifications/targets/{Group}", $"protections/{Scope}", $"groups/{Group}"])
        {
            (await admin.Send("DELETE", $"/api/{path}")).Is(204);
        }

        var log = (await admin.Get($"/api/audit?target={Scope}")).Body + (await admin.Get($"/api/audit?target={Group}")).Body;
        Assert.DoesNotContain("hunter2", log);
        string[] lines = ["TOKEN=hunter2 ./route", "TOKEN=hunter2 ./refused", "TOKEN=hunter2 ./file", Template];
        Assert.All(lines, line => Assert.Contains(AuditTexts.DigestOf(line), log));

        static object[] Probes(string way) => [new { command = $"TOKEN=hunter2 ./{way}" }, new { url = "http://localhost/?key=hunter2" }];

        Task<Answer> Put(string path, object body) => admin.Send("PUT", $"/api/{path}", JsonSerializer.SerializeToUtf8Bytes(body));
    }
}
