using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Agents;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Settings;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol;
using NannyOrleans.Silo;

namespace NannyOrleans.Api.Hosting;

/// <summary>The server's own authority, the install line that pins it, and the plain port.</summary>
internal sealed partial class HttpsEndpoints(
    IServer server, ServerCertificates certificates, PlainPort plainPort, AgentConnections connections, IGrainFactory grains)
{
    /// <summary>The fingerprint of the packages' key; null without packages.</summary>
    private string? ReleaseKey { get; set; }

    private bool IsSingleServer { get; set; }

    private ServerPorts Ports => ServerPorts.Of(server);

    /// <summary>Maps them.</summary>
    public static void Map(WebApplication app, IEndpointRouteBuilder audited, SiloOptions silo, string? releaseKey)
    {
        var endpoints = ActivatorUtilities.CreateInstance<HttpsEndpoints>(app.Services);
        endpoints.ReleaseKey = releaseKey;
        endpoints.IsSingleServer = silo.Embedded && !silo.OnPostgres;
        app.MapGet(ServerAuthority.Path, endpoints.Authority).AllowAnonymous().ExcludeFromDescription();

        var routes = audited.MapGroup("/api/server").WithTags("Server");
        routes.MapGet("/install-line", endpoints.InstallLine).Needs(Permissions.View).WithName("GetInstallLine")
            .WithSummary("Get the command that connects a host, for the address of this request or for the one that is named.");
        routes.MapGet("/plain-port", endpoints.GetPlainPort).Needs(Permissions.View).WithName("GetPlainPort")
            .WithSummary("Get whether other machines can use the server without encryption.");
        routes.MapPost("/plain-port/close", endpoints.Close).NeedsEverywhere(Permissions.Administer).WithName("ClosePlainPort")
            .WithSummary("Refuse requests without encryption from other machines. Agents that this may cut off are named first.")
            .ProducesProblem(StatusCodes.Status409Conflict);
        routes.MapPost("/plain-port/open", endpoints.Open).NeedsEverywhere(Permissions.Administer).WithName("OpenPlainPort")
            .WithSummary("Accept requests without encryption from other machines again.");
    }

    /// <summary>The address that is named, or else that of the request; null when it could not stand in a command for root.</summary>
    public static Uri? Called(HttpRequest request, string? address)
    {
        var text = address ?? $"{request.Scheme}://{request.Host.Value}{request.PathBase}";
        return Address().IsMatch(text) && Uri.TryCreate(text, UriKind.Absolute, out var called) ? called : null;
    }

    /// <summary>Get the command that connects a host.</summary>
    /// <param name="request">The request.</param>
    /// <param name="address">The server's address as a browser has it. Default: that of this request.</param>
    internal Results<Ok<InstallLineView>, ValidationProblem> InstallLine(HttpRequest request, string? address) =>
        Called(request, address) is { } called
            ? TypedResults.Ok(InstallLines.For(called, Ports, certificates, ReleaseKey))
            : WrongAddress();

    /// <summary>Get whether other machines can use the server without encryption.</summary>
    /// <param name="request">The request.</param>
    /// <param name="address">The server's address as a browser has it. Default: that of this request.</param>
    internal Results<Ok<PlainPortView>, ValidationProblem> GetPlainPort(HttpRequest request, string? address) =>
        Called(request, address) is { } called ? TypedResults.Ok(View(called)) : WrongAddress();

    private IResult Authority() => certificates.Own?.Authority is { } authority
        ? TypedResults.File(Encoding.ASCII.GetBytes(authority.Pem), "application/x-pem-file", "nannyorleans-authority.pem")
        : TypedResults.Problem(Problems.NotFound("file", ServerAuthority.Path));

    private async Task<Results<Ok<PlainPortView>, ValidationProblem, ProblemHttpResult>> Close(
        HttpContext http, JsonBody<ClosePlainPortRequest> body)
    {
        var ask = body.Value;
        if (Called(http.Request, ask.Address) is not { } called)
        {
            return WrongAddress();
        }

        var isByPlainPort = http.Features.Get<ByPlainPort>() is not null;
        var refusal = PlainPortRules.Impossible(Ports, IsSingleServer)
            ?? PlainPortRules.LocksOut(Ports, called, isByPlainPort, isBrowser: ask.Address is not null);
        if (refusal is null && !ask.Force && !plainPort.IsClosed)
        {
            refusal = PlainPortRules.CutsOff(await Agents());
        }

        if (refusal is not null)
        {
            return TypedResults.Problem(refusal.ToProblem());
        }

        plainPort.Close();
        return TypedResults.Ok(View(called));
    }

    private Ok<PlainPortView> Open(HttpRequest request)
    {
        plainPort.Open();
        return TypedResults.Ok(View(Called(request, address: null)));
    }

    private static ValidationProblem WrongAddress() => Problems.Invalid(new Dictionary<string, string[]>
    {
        ["address"] = ["Must be the server's address, such as https://nanny.example.com:8443."],
    });

    private PlainPortView View(Uri? called)
    {
        var ports = Ports;
        var isOpen = ports.HasPlainForOthers && !plainPort.IsClosed;
        var canClose = isOpen && PlainPortRules.Impossible(ports, IsSingleServer) is null;
        var secure = called is null ? null : ports.Secure(called);
        return new(isOpen, plainPort.IsClosed, canClose, secure?.AbsoluteUri.TrimEnd('/'));
    }

    private async Task<List<(string Name, bool? IsPlain)>> Agents()
    {
        var agents = new List<(string Name, bool? IsPlain)>();
        var connected = connections.UseOfPlainPort();
        foreach (var cluster in await grains.GetGrain<IFleetGrain>(0).Clusters())
        {
            var stored = await grains.GetGrain<IClusterGrain>(cluster.Value).Stored();
            foreach (var member in stored.Nodes.Where(member => member.Agent is not null))
            {
                var name = cluster.IsMachine || stored.Name is null ? member.Node.Value : $"{stored.Name}/{member.Node}";
                agents.Add((name, connected.TryGetValue(new(cluster, member.Node), out var isPlain) ? isPlain : null));
            }
        }

        return agents;
    }

    [GeneratedRegex(@"\Ahttps?://[A-Za-z0-9._:/\[\]-]+\z")]
    private static partial Regex Address();
}
