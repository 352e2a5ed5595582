using System.CommandLine;
using System.Text;
using NannyOrleans.Contracts.Config;

namespace NannyOrleans.Ctl.Config;

/// <summary><c>nannyctl export</c>.</summary>
internal static class ExportCommand
{
    /// <summary>What earlier releases, and proxies before them, say of a route that is not there.</summary>
    private static readonly string[] NoRoute =
        ["There is nothing at this address.", "Not Found", "Method Not Allowed", "The server answered 404.", "The server answered 405."];

    public static Command Build()
    {
        var command = new Command(
            "export",
            "Write schedules, groups, freezes, protections, guest settings, holds, limits, rules, targets and accepted risks as one YAML "
            + "file. Stored secrets are left out; commands, health checks and templates are not. Example: nannyctl export > nanny.yaml");
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var export = await OfNewServer(Fetch(server, cancellation));
            var settings = export[answer => answer.Document]!.AsObject();

            // UTF-8, whatever the terminal's language is.
            await using var output = Console.OpenStandardOutput();
            await output.WriteAsync(Encoding.UTF8.GetBytes(YamlExport.Of(settings)), cancellation);
            if (FreeTexts.Warning(settings) is { } warning)
            {
                Sentences.Warn(warning);
            }

            if (export.Value.LeftOut.Count > 0)
            {
                var sections = Safe.Line(string.Join(", ", export.Value.LeftOut));
                await Console.Error.WriteLineAsync($"Left out, because your role may not read them: {sections}.");
            }

            return ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>The answer of a route that earlier releases do not have.</summary>
    public static async Task<T> OfNewServer<T>(Task<T> asked)
    {
        try
        {
            return await asked;
        }
        catch (CtlFailure failure) when (IsNoRoute(failure))
        {
            throw new CtlFailure("This server is too old for export and apply. Upgrade the server. Nothing was changed.", failure);
        }
    }

    /// <summary>True when the server has no such route.</summary>
    public static bool IsNoRoute(CtlFailure failure) => NoRoute.Contains(failure.Message);

    private static async Task<Answer<ConfigExport>> Fetch(NannyServer server, CancellationToken cancellation)
    {
        try
        {
            return await server.Get<ConfigExport>("api/config?version=4", cancellation);
        }
        catch (CtlFailure failure) when (failure.Message.Contains("must be from 1 to 3", StringComparison.Ordinal))
        {
            // The server is of release dea34aef.
            return await server.Get<ConfigExport>("api/config?version=3", cancellation);
        }
        catch (CtlFailure failure) when (failure.Message.Contains("must be 1 or 2", StringComparison.Ordinal))
        {
            // The server is of an earlier release.
            return await server.Get<ConfigExport>("api/config?version=2", cancellation);
        }
    }
}
