using Microsoft.OpenApi;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Http;

/// <summary>What the OpenAPI document tells people and generators of clients.</summary>
[NotQuick]
[Golden]
public sealed class OpenApiTests(SharedServer shared)
{
    [Fact]
    public void The_document_has_what_people_call()
    {
        var document = shared.Document.Json;
        Assert.StartsWith("3.", document.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        var request = document.GetProperty("components").GetProperty("schemas").GetProperty("PatchRequest");
        Assert.Equal(["mode"], request.GetProperty("required").EnumerateArray().Select(field => field.GetString()));
        var fields = request.GetProperty("properties");
        Assert.Equal(
            ["agent_id", "agent_ids", "ask_repositories", "autoremove", "download", "exclusions", "filter", "mode", "packages", "pause_ha",
                "plan", "plans", "protection", "rehearse", "restart_services", "security_only", "source", "sources", "start_at",
                "start_stopped", "timeout_seconds", "wait_seconds"],
                fields.EnumerateObject().Select(field => field.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void An_endpoint_that_returns_an_object_has_only_its_declared_type()
    {
        var operation = shared.Document.Json.GetProperty("paths").GetProperty("/api/agents/{id}").GetProperty("get");
        var content = operation.GetProperty("responses").GetProperty("200").GetProperty("content").GetProperty("application/json");

        Assert.Equal("#/components/schemas/AgentRow", content.GetProperty("schema").GetProperty("$ref").GetString());
    }

    // A service that only a silo registers would be read from the request's body, and its route would refuse every call.
    [Fact]
    public async Task An_api_without_its_own_silo_takes_the_same_requests()
    {
        using var data = new DataDirectory();
        var gateway = $"{Port.Free()}";
        var ofSilo = new Dictionary<string, string>
        {
            ["NANNY_urls"] = ServerProcess.AnyPort,
            ["NANNY_Silo__DataDirectory"] = data.Path,
            ["NANNY_Silo__Port"] = "0",
            ["NANNY_Silo__GatewayPort"] = gateway,
        };
        await using var silo = new RunningProgram([BuiltProgram.Of("Silo")], ofSilo);
        await silo.Line("Application started");
        await using var api = await ServerProcess.Start(
            data.Path, SharedServer.Password, more: [("NANNY_Silo__Embedded", "false"), ("NANNY_Silo__GatewayPort", gateway)]);
        var admin = await new Caller(api.Url).SignIn("admin", SharedServer.Password);

        var document = (await admin.Get("/openapi/v1.json")).Is(200).Json;

        Assert.Equal($"{shared.Document.Json.GetProperty("paths")}", $"{document.GetProperty("paths")}");
        (await admin.PostLikeCurl("/api/patches", """{"agent_id":"web","mode":"dry-run"}""")).Is(404);
    }

    [Theory] // Their converter is our own, of which the framework's document knows nothing by itself.
    [InlineData("GuestType", "lxc qemu")]
    [InlineData("PatchMode", "dry-run apply")]
    [InlineData("CheckResult", "ok warning problem unknown")]
    public void The_document_names_what_the_protocols_words_may_be(string type, string names)
    {
        var document = shared.Document.Json;
        var schema = document.GetProperty("components").GetProperty("schemas").GetProperty(type);
        Assert.Equal(names.Split(' '), schema.GetProperty("enum").EnumerateArray().Select(name => name.GetString()));
    }

    [Fact]
    public void The_document_says_what_each_endpoint_is_for_and_what_it_takes_and_answers()
    {
        var answer = shared.Document;
        Assert.Empty(OpenApiDocument.Parse(answer.Body, "json").Diagnostic!.Errors);
        var document = answer.Json;
        Assert.StartsWith("3.1", document.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        var names = document.GetProperty("paths").EnumerateObject().SelectMany(path => path.Value.EnumerateObject())
            .Select(method => method.Value.GetProperty("operationId").GetString()).ToArray();
        Assert.Distinct(names); // generated clients have methods of these names
        foreach (var path in document.GetProperty("paths").EnumerateObject().Where(path => path.Name.StartsWith("/api/", StringComparison.Ordinal)))
        {
            foreach (var method in path.Value.EnumerateObject())
            {
                var what = $"{method.Name} {path.Name}";
                Assert.True(method.Value.TryGetProperty("summary", out var summary) && summary.GetString()!.Length > 20, $"{what} has no summary.");
                Assert.True(method.Value.GetProperty("responses").EnumerateObject().Any(response => response.Name is "200" or "201" or "202" or "204"), $"{what} answers nothing.");
                foreach (var parameter in method.Value.TryGetProperty("parameters", out var parameters) ? parameters.EnumerateArray() : default)
                {
                    Assert.True(parameter.TryGetProperty("description", out var said) && said.GetString()!.Length > 10, $"{what} does not describe {parameter.GetProperty("name")}.");
                }
            }
        }

        var list = document.GetProperty("paths").EnumerateObject().Single(path => path.Name.TrimEnd('/') is "/api/agents").Value.GetProperty("get");
        Assert.Equal(["deleted", "fields", "filter", "page", "per_page", "sort"], list.GetProperty("parameters").EnumerateArray()
            .Select(parameter => parameter.GetProperty("name").GetString()!).Order(StringComparer.Ordinal));
        var one = document.GetProperty("paths").GetProperty("/api/agents/{id}").GetProperty("patch");
        Assert.Equal(["200", "400", "404", "409", "default"],
            one.GetProperty("responses").EnumerateObject().Select(response => response.Name).Order(StringComparer.Ordinal));

        // The guide's fields, as rows have them.
        var schemas = document.GetProperty("components").GetProperty("schemas");
        var kinds = schemas.GetProperty("AgentRow").GetProperty("anyOf").EnumerateArray().Select(kind => schemas.GetProperty(kind.GetProperty("$ref").GetString()!.Split('/')[^1]).GetProperty("properties")).ToArray();
        Assert.Equal(3, kinds.Length);
        Assert.All(kinds, kind => Assert.True(kind.TryGetProperty("proxmox_role", out _) && !kind.TryGetProperty("$type", out _)));
        Assert.Single(kinds, kind => kind.TryGetProperty("guest_count", out _));
        Assert.Equal(["agentless_vm", "notes", "paid_support_until", "platform_family", "tags", "update_image", "update_policy", "vm_agent"], schemas.GetProperty("AgentChanges").GetProperty("properties").EnumerateObject().Select(field => field.Name).Order(StringComparer.Ordinal));
    }
}
