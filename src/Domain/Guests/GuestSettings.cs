using System.Text.Json.Serialization;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Guests;

/// <summary>What an administrator lets run inside guests. A field that is left out comes from the next wider scope.</summary>
public sealed record GuestSettings
{
    /// <summary>What may be done through the QEMU guest agent of a VM; <c>off</c> where no scope says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GuestAgentUse? GuestAgent { get; init; }

    /// <summary>Whether helper scripts and the commands here may run as root. It is set for a guest or group, never for all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? AllowCommands { get; init; }

    /// <summary>Whether the server asks forges, such as GitHub, for the newest versions of applications.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? AskForges { get; init; }

    /// <summary>Whether guests ask the registries of their images; <c>true</c> where no scope says. If not, no image is updated.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? AskRegistries { get; init; }

    /// <summary>The days, 0 to 90, that schedules wait before they install a new image or application version; 0 by default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? MinimumAgeDays { get; init; }

    /// <summary>Applications that a command updates. Those of all scopes count; of two with one name, that of the narrower scope.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Application>? Applications { get; init; }

    /// <summary>The command before each update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateCommand? Before { get; init; }

    /// <summary>The command after each update. It runs whenever the one before has run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateCommand? After { get; init; }

    /// <summary>True when no field is set.</summary>
    [JsonIgnore]
    public bool IsEmpty => this is { GuestAgent: null, AllowCommands: null, AskForges: null, AskRegistries: null }
        && this is { Applications: null or [], Before: null, After: null, MinimumAgeDays: null };

    /// <summary>The part of it that lists and pages may know.</summary>
    public GuestAccess Access() => new(GuestAgent ?? GuestAgentUse.Off, AllowCommands is true, AskForges is true)
    {
        SkipsRegistries = AskRegistries is false,
        MinimumAgeDays = MinimumAgeDays ?? 0,
        Applications = [.. (Applications ?? []).Select(application => application.Name)],
    };

    /// <summary>Fills what is left out from a wider scope. The commands before and after are a pair, and come from one scope.</summary>
    public GuestSettings Over(GuestSettings wider)
    {
        var around = Before is null && After is null ? wider : this;
        return new()
        {
            GuestAgent = GuestAgent ?? wider.GuestAgent,
            AllowCommands = AllowCommands ?? wider.AllowCommands,
            AskForges = AskForges ?? wider.AskForges,
            AskRegistries = AskRegistries ?? wider.AskRegistries,
            MinimumAgeDays = MinimumAgeDays ?? wider.MinimumAgeDays,
            Applications = [.. (Applications ?? []).UnionBy(wider.Applications ?? [], application => application.Name)],
            Before = around.Before,
            After = around.After,
        };
    }
}

/// <summary>An application that a command updates.</summary>
/// <param name="Name">Its name: see <see cref="ApplicationOrder.IsName"/>.</param>
/// <param name="VersionCommand">The command that prints its version.</param>
/// <param name="UpdateCommand">The command that updates it.</param>
public sealed record Application(string Name, string VersionCommand, string UpdateCommand)
{
    /// <summary>The address of the repository whose releases it follows, such as https://github.com/pi-hole/pi-hole.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Repository { get; init; }
}

/// <summary>The guest settings that hold for one machine, without the commands: those may have passwords in them.</summary>
/// <param name="GuestAgent">What may be done through its QEMU guest agent.</param>
/// <param name="AllowsCommands">Whether the server lets commands run in it. Its agent has a say, too.</param>
/// <param name="AsksForges">Whether forges are asked for the versions of its applications.</param>
public sealed record GuestAccess(GuestAgentUse GuestAgent, bool AllowsCommands, bool AsksForges)
{
    /// <summary>That of a VM with <c>agentless_vm</c>, for which nothing else is set.</summary>
    public static readonly GuestAccess OfFlag = new(GuestAgentUse.Updates, false, false) { GuestAgentByFlag = true };

    /// <summary>True when <see cref="GuestAgent"/> comes from the VM's <c>agentless_vm</c>, and not from a scope.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool GuestAgentByFlag { get; init; }

    /// <summary>True when no registry is asked for its images, so that they are neither checked nor updated.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SkipsRegistries { get; init; }

    /// <summary>The days that schedules wait before they install a new image or application version.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int MinimumAgeDays { get; init; }

    /// <summary>The names of the applications that are set for it.</summary>
    public IReadOnlyList<string> Applications { get; init; } = [];
}

/// <summary>What may be done through a QEMU guest agent, from the most cautious on.</summary>
[JsonConverter(typeof(WireEnumConverter<GuestAgentUse>))]
public enum GuestAgentUse
{
    /// <summary>No command runs in the VM.</summary>
    [JsonStringEnumMemberName("off")]
    Off,

    /// <summary>Checks for updates, which install nothing.</summary>
    [JsonStringEnumMemberName("checks")]
    Checks,

    /// <summary>Checks and updates.</summary>
    [JsonStringEnumMemberName("updates")]
    Updates,
}
