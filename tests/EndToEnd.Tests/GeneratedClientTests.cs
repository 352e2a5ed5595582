using System.Text.Json.Nodes;
using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>A program in another language whose author has nothing but the OpenAPI document.</summary>
[Collection(nameof(GuestLab))]
public sealed class GeneratedClientTests(GuestLab lab)
{
    [Fact]
    public async Task A_client_that_was_generated_from_the_document_alone_patches_a_container_by_a_plan()
    {
        Cluster.NeedContainers();
        using var directory = new DataDirectory();
        var document = directory.PathOf("openapi.json");
        await File.WriteAllTextAsync(
            document, await lab.Server.Client.GetStringAsync("/openapi/v1.json"), TestContext.Current.CancellationToken);
        var client = directory.PathOf("client");
        var made = await Run(Path.Combine(AppContext.BaseDirectory, "GeneratedClient", "client.sh"), "make", document, client);
        Assert.True(made is { ExitCode: 0, StandardOutput: "" },
            $"What the generator or the compiler has against the document:\n{made.StandardOutput}{made.StandardError}");

        var ran = await Run("node", Path.Combine(client, "js", "patch.js"), lab.Server.Url, "name=='by-client' && status=='running'");
        Assert.True(ran.IsSuccess, ran.StandardError);
        var told = JsonNode.Parse(ran.StandardOutput)!;
        Assert.Equal((string?)(await lab.Server.Get($"/api/agents/lxc-{GuestLab.ByClient}"))["id"],
            Assert.Single(PatchingTests.Texts(told["ids"])));
        Assert.Equal(
            LabCluster.New.Select(package => $"{package.Key} {package.Value}").Order(), PatchingTests.Texts(told["listed"]).Order());
        Assert.Equal(LabCluster.New.Keys.Order(), PatchingTests.Texts(told["installed"]).Order());
        Assert.Equal("succeeded", (string?)told["status"]);
        Assert.Equal(LabCluster.New, await lab.Lab.Versions(GuestLab.ByClient));

        Assert.Equal((404, "not-found"), ((int?)told["missing"]!["status"], (string?)told["missing"]!["code"]));
        Assert.StartsWith("Unknown field 'nmae'", Assert.Single(PatchingTests.Texts(told["misspelled"])), StringComparison.Ordinal);
    }

    private async Task<BufferedCommandResult> Run(string program, params string[] arguments) =>
        await Cli.Wrap(program).WithArguments(arguments).WithValidation(CommandResultValidation.None)
            .WithEnvironmentVariables(
                variables => variables.Set("NANNY_TOKEN", lab.Server.Client.DefaultRequestHeaders.Authorization!.Parameter))
            .ExecuteBufferedAsync(TestContext.Current.CancellationToken);
}
