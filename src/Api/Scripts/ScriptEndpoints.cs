using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Scripts;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Scripts;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Scripts;

/// <summary>The catalogue's scripts and those that administrators added; their bytes for the agents that run them.</summary>
internal static class ScriptEndpoints
{
    public static void MapScripts(this IEndpointRouteBuilder routes)
    {
        var scripts = routes.MapGroup("/api/scripts").WithTags("Scripts");
        scripts.MapGet("/{name}/content", Content).RequireAuthorization(Policies.Agent).WithName("GetScriptContent")
            .WithSummary("Get a script's bytes, for agents.")
            .Produces<string>(contentType: "text/x-shellscript").ProducesProblem(StatusCodes.Status404NotFound);
        scripts.MapGet("/", List).Needs(Permissions.View).WithName("ListScripts")
            .WithSummary("List update scripts: the built-in ones, then those that administrators added.");
        scripts.MapGet("/{id}", Get).Needs(Permissions.View).WithName("GetScript")
            .WithSummary("Get one script with its hash, signature and text.");
        scripts.MapPost("/{id}/validate", Validate).Needs(Permissions.View).WithName("ValidateScript")
            .WithSummary("Validate a script: its hash, its signature and its shell syntax.").ThatChangesNothing();
        scripts.MapPost("/", Add).WithName("AddScript")
            .WithSummary("Add a custom script for a family, a distribution or one version of it. It runs only on hosts with custom_scripts: true.")
            .Produces<ScriptView>(StatusCodes.Status201Created).ProducesProblem(StatusCodes.Status409Conflict);
        scripts.MapDelete("/{id}", Remove).WithName("DeleteScript")
            .WithSummary("Delete a custom script. Waiting tasks that use it will fail.");
    }

    /// <param name="name">The script's file name, such as apt-update.sh.</param>
    /// <param name="agent">Who asks: a token outlives its agent by up to an hour.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="keys">Sign the catalogue.</param>
    internal static async Task<Results<FileContentHttpResult, ProblemHttpResult>> Content(string name, ClaimsPrincipal agent, IGrainFactory grains, ScriptKeys keys) =>
        !await grains.GetGrain<INodeGrain>(agent.NodeKey().ToString()).IsAgent(agent.AgentId()) ? TypedResults.Problem(Problems.NotRegistered())
            : await Find(name, grains, keys) is { } found ? TypedResults.Bytes(found.Content, "text/x-shellscript")
            : None(name);

    internal static async Task<Ok<IReadOnlyList<ScriptView>>> List(IGrainFactory grains, ScriptKeys keys) => TypedResults.Ok<IReadOnlyList<ScriptView>>(
    [
        .. ScriptCatalogue.All.Select(script => ScriptViews.Of(keys.Sign(script.Reference, ScriptSigner.Catalogue), script.Content.Length, keys)),
        .. (await grains.GetGrain<ICustomScriptsGrain>(0).All()).Select(ScriptViews.Of),
    ]);

    /// <param name="id">The script's file name, such as apt-update.sh.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="keys">Sign the catalogue.</param>
    internal static async Task<Results<Ok<ScriptView>, ProblemHttpResult>> Get(string id, IGrainFactory grains, ScriptKeys keys) =>
        await Find(id, grains, keys) is { } found ? TypedResults.Ok(found.View with { Content = Encoding.UTF8.GetString(found.Content) }) : None(id);

    /// <param name="id">The script's file name, such as apt-update.sh.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="keys">Verify the signature.</param>
    /// <param name="cancellationToken">The caller's patience.</param>
    internal static async Task<Results<Ok<ScriptValidation>, ProblemHttpResult>> Validate(string id, IGrainFactory grains, ScriptKeys keys, CancellationToken cancellationToken)
    {
        if (await Find(id, grains, keys) is not { } found)
        {
            return None(id);
        }

        var hash = Convert.ToHexStringLower(SHA256.HashData(found.Content));
        var maxBytes = found.Script.Signer is ScriptSigner.Catalogue ? ScriptText.MaxCatalogueBytes : ScriptText.MaxBytes;
        Check[] checks =
        [
            hash == found.Script.Sha256
                ? new("sha256", CheckResult.Ok, "The content has the hash that is signed.", null)
                : new("sha256", CheckResult.Problem, $"The content's SHA-256 is {hash}, not {found.Script.Sha256}.", "Agents refuse it. Delete it and add it again."),
            keys.IsGood(found.Script)
                ? new("signature", CheckResult.Ok, $"The signature is that of the {(found.Script.Signer is ScriptSigner.Catalogue ? "catalogue" : "custom")} key.", null)
                : new("signature", CheckResult.Problem, "The signature was not made with the server's current key.", "Agents refuse it. Delete it and add it again."),
            ScriptText.Problem(found.Content, maxBytes) is { } wrong
                ? new("text", CheckResult.Problem, wrong, null)
                : new("text", CheckResult.Ok, "It is text of an accepted size, and its first command prints the start marker.", null),
            await ShellSyntax.Check(found.Content, cancellationToken),
        ];
        return TypedResults.Ok(new ScriptValidation(id, checks.All(check => check.Result is CheckResult.Ok), checks));
    }

    internal static async Task<Results<Created<ScriptView>, ValidationProblem, ProblemHttpResult>> Add(
        JsonBody<ScriptRequest> body, Requester who, IGrainFactory grains, ScriptKeys keys, TimeProvider clock, CancellationToken cancellationToken)
    {
        var asked = body.Value;
        var (family, errors) = asked.Read();
        if (family is null)
        {
            return Problems.Invalid(errors);
        }

        if (ScriptCatalogue.Find(asked.Name!) is not null)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["name"] = ["The catalogue has a script of this name; choose another."] });
        }

        var content = Encoding.UTF8.GetBytes(asked.Content!);
        if (await ShellSyntax.Check(content, cancellationToken) is { Result: not CheckResult.Ok } wrong)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["content"] = [wrong.Message] });
        }

        var script = keys.Sign(new(asked.Name!, Convert.ToHexStringLower(SHA256.HashData(content))), ScriptSigner.Custom);
        var added = await grains.GetGrain<ICustomScriptsGrain>(0).Add(new(script, family.Value, asked.OsVersion, content.Length, who.Name, clock.GetUtcNow()) { OsId = asked.OsId }, asked.Content!);
        if (added.IsRefused)
        {
            return TypedResults.Problem(added.Refusal.ToProblem());
        }

        return TypedResults.Created($"/api/scripts/{asked.Name}", ScriptViews.Of(added.Value));
    }

    /// <param name="id">The custom script's file name.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="note">Is told what it was.</param>
    internal static async Task<Results<NoContent, ProblemHttpResult>> Remove(string id, IGrainFactory grains, AuditNote note)
    {
        if (ScriptCatalogue.Find(id) is not null)
        {
            return TypedResults.Problem(new Domain.Refusal("catalogue-script", $"'{id}' is part of the release and can't be deleted.").ToProblem());
        }

        if (await grains.GetGrain<ICustomScriptsGrain>(0).Remove(id) is not { } gone)
        {
            return None(id);
        }

        note.Detail = $"{gone}, SHA-256 {gone.Script.Sha256}";
        return TypedResults.NoContent();
    }

    private static async Task<FoundScript?> Find(string name, IGrainFactory grains, ScriptKeys keys)
    {
        if (ScriptCatalogue.Find(name) is { } script)
        {
            var signed = keys.Sign(script.Reference, ScriptSigner.Catalogue);
            return new(signed, script.Content.ToArray(), ScriptViews.Of(signed, script.Content.Length, keys));
        }

        return (await grains.GetGrain<ICustomScriptsGrain>(0).All()).FirstOrDefault(one => one.Script.Name == name) is { } custom
            && await grains.GetGrain<IScriptContentGrain>(custom.Script.Sha256).Get() is { } content
                ? new(custom.Script, Encoding.UTF8.GetBytes(content), ScriptViews.Of(custom))
                : null;
    }

    private static ProblemHttpResult None(string id) => TypedResults.Problem(Problems.NotFound("script", id));

    private sealed record FoundScript(ScriptReference Script, byte[] Content, ScriptView View);
}
