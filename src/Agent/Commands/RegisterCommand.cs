using System.Text.Json;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;

namespace NannyOrleans.Agent.Commands;

/// <summary><c>nannyagent register</c>.</summary>
internal static class RegisterCommand
{
    /// <summary>Runs it to its exit code.</summary>
    public static async Task<int> Run(
        Terminal terminal, string? apiUrlText, string configPath, RegisterOptions options, CancellationToken cancellationToken)
    {
        var host = terminal.Host;
        var path = host.At(Path.GetFullPath(configPath));
        AgentConfig? config = null;
        IReadOnlyList<Uri> apiUrls;
        try
        {
            // Without a file the URL on the command line is enough; a file that is there has to be right.
            config = apiUrlText is null || File.Exists(path) ? AgentConfig.Load(path) : null;
        }
        catch (ConfigException e)
        {
            return terminal.Fail(AgentCommands.WrongUse, e.Message);
        }

        if (apiUrlText is null)
        {
            apiUrls = config!.ApiUrls;
        }
        else if (ServerUrl.ParseAll(apiUrlText, out apiUrls) is { } wrong)
        {
            return terminal.Fail(AgentCommands.WrongUse, $"--api-url: {wrong}");
        }

        HostIdentity identity;
        byte[]? membership;
        try
        {
            var why = await terminal.WhyMachine(config, cancellationToken);
            identity = await terminal.Identity(isMachine: why is not null, cancellationToken);
            membership = await terminal.MembershipKey(isMachine: why is not null, cancellationToken);
            if (why is not null)
            {
                // Before anybody approves it: on a Proxmox VE host that lacks something this is the moment to notice.
                terminal.Output.WriteLine(PlainText.Of(
                    $"Registering as a standalone machine, because this is not a Proxmox VE host: {why}."));
            }
        }
        catch (ConfigException e)
        {
            return terminal.Fail(AgentCommands.WrongUse, e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return terminal.Fail(AgentCommands.Failed, e.Message);
        }

        foreach (var warning in apiUrls.Select(ServerUrl.Warning).OfType<string>())
        {
            terminal.Error.WriteLine(warning);
        }

        if (config is not null && !apiUrls.Any(url => ServerUrl.IsAmong(url, config.ApiUrls)))
        {
            terminal.Error.WriteLine($"WARNING: {path} says api_url: {ServerUrl.Text(config.ApiUrls, ", ")}; run will refuse to work until it says the same as --api-url.");
        }

        using var http = ServerHttp.Create(new ServerTrust(host));
        var endpoint = new TokenEndpoint(new Servers([.. apiUrls], http, TimeProvider.System));
        var flow = new DeviceFlow(endpoint, apiUrls, host, TimeProvider.System, terminal.Output) { Options = options };
        try
        {
            if (options.IfNeeded && Credentials.Load(host) is { } known && known.Cluster == identity.Cluster
                && (known.Cluster.IsMachine || known.Node == identity.Node)
                && await KeepIfAccepted(host, known, apiUrls, options.IsMove, cancellationToken))
            {
                terminal.Output.WriteLine($"Already registered as agent {known.AgentId}.");
                return AgentCommands.Done;
            }

            return await flow.Register(identity, membership, cancellationToken) is { } problem ? terminal.Fail(AgentCommands.Failed, problem) : AgentCommands.Done;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return terminal.Fail(AgentCommands.Failed, "Stopped before anybody approved the code.");
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException)
        {
            return terminal.Fail(AgentCommands.Failed, $"The registration in {Credentials.PathOn(host)} cannot be checked: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return terminal.Fail(AgentCommands.Failed, $"The registration was approved but cannot be saved: {e.Message}");
        }
    }

    // The token goes to a new address only if the pinned authority or the administrator vouches for it.
    private static async Task<bool> KeepIfAccepted(
        Host host, Credentials known, IReadOnlyList<Uri> servers, bool isMove, CancellationToken cancellationToken)
    {
        var needsPin = !known.AreFor(servers) && !isMove;
        if (needsPin && !ServerTrust.CanIdentify(host, servers))
        {
            return false;
        }

        using var http = ServerHttp.Create(new ServerTrust(host) { IsPinnedOnly = needsPin });
        try
        {
            var endpoint = new TokenEndpoint(new Servers([.. servers], http, TimeProvider.System));
            if ((await endpoint.Refresh(known.RefreshToken, cancellationToken)).Error is not null)
            {
                return false;
            }
        }
        catch (HttpRequestException failure) when (needsPin && ServerTrust.Refusal(failure) is not null)
        {
            return false;
        }

        if (!known.AreFor(servers))
        {
            known.With(servers).Save(host);
        }

        return true;
    }
}
