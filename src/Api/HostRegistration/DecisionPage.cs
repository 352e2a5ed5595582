using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.DataProtection;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.HostRegistration;

/// <summary>What a person has decided about a code.</summary>
/// <param name="Name">The host or machine, or where the command line runs.</param>
/// <param name="IsApproved">False when it was denied.</param>
/// <param name="At">When.</param>
/// <param name="Cluster">The host's cluster, or the machine; null for a command line.</param>
/// <param name="Agent">The id that its agent gets; null when there will be none.</param>
internal sealed record Decision(string Name, bool IsApproved, DateTimeOffset At, ClusterId? Cluster = null, string? Agent = null);

/// <summary>
/// Where a browser lands after a decision. It says what is true at that moment. The decision travels sealed in the address, so the page
/// needs no session and tells nothing to those who did not decide.
/// </summary>
internal static class DecisionPage
{
    /// <summary>The page's address.</summary>
    public const string Path = "/device/done";

    private const string Parameter = "decision";
    private const string Purpose = "device-decision";
    private const string ToOverview = """<p class="actions"><a class="button main" href="/">Open the Overview</a></p>""";

    // Few reloads: each counts against the limit on registrations.
    private const string ReloadSeconds = "4";
    private static readonly TimeSpan WaitsFor = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>The address that shows a decision.</summary>
    public static string AddressOf(Decision decision, IDataProtectionProvider protection) =>
        $"{Path}?{Parameter}={protection.CreateProtector(Purpose).Protect(JsonSerializer.Serialize(decision))}";

    internal static async Task<IResult> Show(HttpContext http, IDataProtectionProvider protection, IGrainFactory grains, TimeProvider clock)
    {
        var decision = Read(http.Request.Query[Parameter].ToString(), protection);
        var now = clock.GetUtcNow();
        if (decision is null || now - decision.At > Lifetime)
        {
            return Page("Done", $"<p>You can close this page.</p>{ToOverview}");
        }

        if (!decision.IsApproved)
        {
            return Page($"{decision.Name} was denied", $"<p>It got no access. It can ask again with a new code.</p>{ToOverview}");
        }

        if (decision.Cluster is not { } cluster)
        {
            return Page(
                "The sign-in is approved",
                $"<p>Go back to <code>nannyctl</code> on {Pages.Encode(decision.Name)}. You can close this page.</p>");
        }

        if (await IsConnected(cluster, decision.Agent, grains))
        {
            return Page($"{decision.Name} is connected", $"""<p class="note fine">Its agent reports to this server.</p>{ToOverview}""");
        }

        if (now - decision.At < WaitsFor)
        {
            http.Response.Headers["Refresh"] = ReloadSeconds;
            return Page(
                $"{decision.Name} is approved",
                $"""
                <p class="note running" role="status">Waiting for its agent to connect. This page reloads by itself.</p>
                {ToOverview}
                """);
        }

        return Page(
            $"{decision.Name} is approved, but not connected",
            $"""
            <p>Read what <code>nannyagent register</code> has printed there. If it was interrupted, run it again.</p>
            <p>If it has finished, check the agent with <code>systemctl status nannyagent</code>. Then reload this page.</p>
            {ToOverview}
            """);
    }

    private static async Task<bool> IsConnected(ClusterId cluster, string? agent, IGrainFactory grains)
    {
        var known = await grains.SeenClusters(ClusterScope.All);
        if (!known.Contains(cluster))
        {
            return false;
        }

        var view = await grains.ReadView(cluster);
        return view.Nodes.Any(node => node.Agent?.Value == agent && node.IsReporting);
    }

    private static Decision? Read(string text, IDataProtectionProvider protection)
    {
        try
        {
            return text is "" ? null : JsonSerializer.Deserialize<Decision>(protection.CreateProtector(Purpose).Unprotect(text));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private static IResult Page(string title, string body) => Pages.Html(title, body, HttpStatusCode.OK);
}
