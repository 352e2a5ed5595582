using System.Text.Json;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Session;

/// <summary><c>/var/lib/nannyagent/contact.json</c>, which has the <see cref="ServerContact"/>.</summary>
internal static class ContactFile
{
    /// <summary>Where it is on a host.</summary>
    public static string PathOn(Host host) => Path.Combine(host.State, "contact.json");

    /// <summary>Reads it; null when there is none.</summary>
    /// <exception cref="JsonException">The file is damaged.</exception>
    public static ServerContact? Load(Host host)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(PathOn(host)), AgentJson.Default.ServerContact);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Puts it on disk.</summary>
    public static void Save(Host host, ServerContact contact) =>
        DurableFile.Write(PathOn(host), JsonSerializer.SerializeToUtf8Bytes(contact, AgentJson.Default.ServerContact));

    /// <summary>Says in one line whether the agent has a server, and when it last had one.</summary>
    public static string Describe(Host host)
    {
        try
        {
            if (Load(host) is not { } contact)
            {
                return "unknown: the agent has noted no connection yet";
            }

            return Describe(contact, IsRunning(contact, host));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return $"unknown: {PathOn(host)} cannot be read: {e.Message}";
        }
    }

    /// <summary>Returns what the agent that is running now has noted; null when none runs, or that can't be read.</summary>
    public static ServerContact? OfRunningAgent(Host host)
    {
        try
        {
            return Load(host) is { } contact && IsRunning(contact, host) ? contact : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Says when the agent last had a server; null when that is not known.</summary>
    public static string? LastConnection(Host host)
    {
        try
        {
            return LastConnection(Load(host));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    private static bool IsRunning(ServerContact contact, Host host) =>
        contact.BootId == host.BootId() && new ProcessStat(contact.Pid, 'R', contact.StartTime).IsAlive();

    private static string? LastConnection(ServerContact? contact) =>
        contact?.LastAt is { } at ? $"last connected {TimeWords.Moment(at, TimeZoneInfo.Utc)}" : null;

    private static string Describe(ServerContact contact, bool isRunning)
    {
        if (isRunning && contact.IsConnected)
        {
            return "connected";
        }

        var last = LastConnection(contact) ?? "no connection noted yet";
        if (!isRunning)
        {
            return $"not connected, the agent does not run; {last}";
        }

        return contact.LastError is { } error ? $"not connected; {last}; last error: {error}" : $"not connected; {last}";
    }
}
