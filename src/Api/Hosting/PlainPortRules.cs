using NannyOrleans.Contracts.Settings;
using NannyOrleans.Domain;

namespace NannyOrleans.Api.Hosting;

/// <summary>When the plain port may be closed.</summary>
internal static class PlainPortRules
{
    private const int MostNamed = 30;

    /// <summary>Why it can't be closed on this server at all; null when it can.</summary>
    public static Refusal? Impossible(ServerPorts ports, bool isSingleServer)
    {
        if (!isSingleServer)
        {
            return new(
                "several-servers",
                "This installation can have several servers, and one does not know the agents of the others. "
                + "Remove the http:// address from NANNY_urls on each server.");
        }

        if (!ports.HasHttps)
        {
            return new("no-https", "This server has no HTTPS address. Add https://*:8443 to NANNY_urls, and restart it.");
        }

        return null;
    }

    /// <summary>Refuses somebody who has not shown that they have another way in; null for all others.</summary>
    /// <param name="ports">Where the server listens.</param>
    /// <param name="called">The address that they use.</param>
    /// <param name="isByPlainPort">Whether their request has come by the port that would be closed.</param>
    /// <param name="isBrowser">Whether a page asks for them. Then only the address says how they have come.</param>
    public static Refusal? LocksOut(ServerPorts ports, Uri called, bool isByPlainPort, bool isBrowser)
    {
        var secure = ports.Secure(called);
        if (!isByPlainPort && (!isBrowser || secure == called))
        {
            return null;
        }

        var cure = secure is null ? "Close it on the server itself." : $"Sign in at {secure}, and close it there.";
        return new("would-lock-out", $"You may be using the HTTP port yourself. {cure}");
    }

    /// <summary>Names the agents that closing would or might cut off; null when there are none.</summary>
    /// <param name="agents">Each registered agent, and whether it uses the plain port; null when it is not connected.</param>
    public static Refusal? CutsOff(IReadOnlyList<(string Name, bool? IsPlain)> agents)
    {
        string[] plain = [.. agents.Where(agent => agent.IsPlain is true).Select(agent => agent.Name)];
        string[] away = [.. agents.Where(agent => agent.IsPlain is null).Select(agent => agent.Name)];
        var sentences = new List<string>();
        if (plain.Length > 0)
        {
            sentences.Add($"These agents use the HTTP port: {Names(plain)}. Run the install line with https:// on them.");
        }

        if (away.Length > 0)
        {
            sentences.Add($"These agents are not connected, so they may need the HTTP port: {Names(away)}.");
        }

        return sentences.Count is 0 ? null : new(ClosePlainPortRequest.AgentsInTheWay, string.Join(' ', sentences));
    }

    private static string Names(string[] names)
    {
        var named = string.Join(", ", names.Order(StringComparer.Ordinal).Take(MostNamed));
        return names.Length > MostNamed ? $"{named} and {names.Length - MostNamed} more" : named;
    }
}
