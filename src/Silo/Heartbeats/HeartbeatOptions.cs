using System.ComponentModel.DataAnnotations;
using NannyOrleans.Readers;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Silo.Heartbeats;

/// <summary>The address that the server calls while it is healthy. Section <c>Heartbeat</c>.</summary>
public sealed class HeartbeatOptions
{
    private const string Example = "such as https://hc-ping.com/UUID or https://kuma.example.com/api/push/TOKEN";

    /// <summary>
    /// An address of Healthchecks, Uptime Kuma or a similar monitor. The server calls it while it is healthy. It is a secret.
    /// </summary>
    [Setting(SettingForm.Token)]
    public string? Url { get; set; }

    /// <summary>The minutes between two calls of the heartbeat's address.</summary>
    [Range(1, 1440)]
    public int Minutes { get; set; } = 5;

    /// <summary>Reads and checks the section.</summary>
    /// <exception cref="CannotStartException">A value is wrong.</exception>
    public static HeartbeatOptions Read(IConfiguration configuration)
    {
        var options = Section.Read<HeartbeatOptions>(configuration, "Heartbeat");
        if (ReadAddress(options.Url).Problem is { } problem)
        {
            throw Section.Wrong("Heartbeat:Url", problem);
        }

        return options;
    }

    /// <summary>Reads an address as people paste it; null for an empty one. A refusal never repeats the text.</summary>
    internal static Reading<Uri?> ReadAddress(string? pasted)
    {
        // systemd leaves a comment behind a value in the value.
        var withoutComment = $" {Reading.Plain(pasted)}".Split(" #")[0];
        var text = Reading.Plain(withoutComment).TrimStart('<').TrimEnd('>').Replace("&amp;", "&", StringComparison.Ordinal);
        if (text is "")
        {
            return Reading.Of<Uri?>(null);
        }

        if (text.Contains(' ', StringComparison.Ordinal))
        {
            return Reading.Refused<Uri?>($"It has a space. Give one address without a command, {Example}. Write a space in it as %20.");
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
        {
            return Reading.Refused<Uri?>($"It must be a whole address that begins with https:// or http://, {Example}.");
        }

        return Reading.Of<Uri?>(address);
    }
}
