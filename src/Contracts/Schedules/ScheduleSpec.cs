using System.Text.Json;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>A schedule as it is sent and shown.</summary>
public sealed record ScheduleSpec : IAudited, IJsonOnDeserialized
{
    private string? filter;

    /// <summary>Its name, which is its id.</summary>
    public string? Name { get; init; }

    /// <summary><c>check</c>, <c>patch-guests</c>, <c>patch-machines</c>, <c>reboot</c> or <c>campaign</c>.</summary>
    public string? Action { get; init; }

    /// <summary>Fields of the call that it makes: of a patch, a reboot or a campaign. Also <c>exploited_only</c>.</summary>
    public Dictionary<string, JsonElement>? Options { get; init; }

    /// <summary>Only machines with any of these tags, or in any of the pools, or with any of the names.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string?>? Tags { get; init; }

    /// <summary>Proxmox VE's resource pools; see <c>tags</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string?>? Pools { get; init; }

    /// <summary>Names of machines; see <c>tags</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string?>? Names { get; init; }

    /// <summary>Only what a filter of <c>GET /api/agents</c> selects. It narrows the choice by tags, pools and names.</summary>
    public string? Filter { get => filter; init => filter = value; }

    /// <summary>Only members of any of these groups.</summary>
    public IReadOnlyList<string?>? Groups { get; init; }

    /// <summary>Only in these clusters, by id or name. Absent: wherever the caller may operate.</summary>
    public IReadOnlyList<string?>? Clusters { get; init; }

    /// <summary>Such as <c>every Sunday at 02:00</c>, a calendar event such as <c>mon..fri 21:00</c>, or a cron expression.</summary>
    public string? When { get; init; }

    /// <summary>An IANA time zone; without it, the one at the end of <c>when</c>, else the server's.</summary>
    public string? TimeZone { get; init; }

    /// <summary>The length of the window, 1 to 10080; 240 without it.</summary>
    public int? WindowMinutes { get; init; }

    /// <summary>Work that still runs at the window's end: <c>finish</c> (the usual) or <c>cancel</c>.</summary>
    public string? AtEnd { get; init; }

    /// <summary>Makes a plan this long before each window, 1 to 336, and runs only if a person approves it.</summary>
    public int? ApprovalHours { get; init; }

    /// <summary>Downloads the updates this long before each window, 1 to 48; 0 switches that off. Absent: 6.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? DownloadHours { get; init; }

    /// <summary>Installs only what another schedule has installed and run with.</summary>
    public Ring? Follows { get; init; }

    /// <summary>False switches it off.</summary>
    public bool? Enabled { get; init; }

    string? IAudited.AuditTarget => Name;

    private MachineChoice? Choice => MachineChoice.Of(Texts(Tags), Texts(Pools), Texts(Names));

    // Takes the tags, pools and names out of a filter that release 05759771 answered.
    void IJsonOnDeserialized.OnDeserialized()
    {
        if (filter is ['(', .. var joined, ')'] && MachineChoice.Split(Choice, MachineChoice.And, joined) is (not null, var own))
        {
            filter = own;
        }
    }

    /// <summary>The filter that release 05759771 answered, which included the tags, pools and names; null without those.</summary>
    internal string? WholeFilter() => Choice is { } choice ? $"({MachineChoice.Join(choice, MachineChoice.And, Filter)})" : null;

    internal static ScheduleSpec Of(Schedule schedule)
    {
        var (chosen, typed) = MachineChoice.Split(schedule.Chosen, MachineChoice.And, schedule.Filter);
        return WithoutMachines(schedule) with
        {
            Tags = chosen?.Tags is [_, ..] tags ? tags : null,
            Pools = chosen?.Pools is [_, ..] pools ? pools : null,
            Names = chosen?.Names is [_, ..] names ? names : null,
            Filter = typed,
        };
    }

    private static ScheduleSpec WithoutMachines(Schedule schedule) => new()
    {
        Name = schedule.Name,
        Action = JsonSerializer.Serialize(schedule.Action).Trim('"'),
        Options = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(schedule.Options),
        Groups = schedule.Groups,
        Clusters = [.. schedule.Clusters.Select(id => id.Value)],
        When = schedule.When,
        TimeZone = schedule.TimeZone,
        WindowMinutes = (int)schedule.Length.TotalMinutes,
        AtEnd = schedule.CancelsAtEnd ? "cancel" : "finish",
        ApprovalHours = (int?)schedule.ApprovalLead?.TotalHours,
        DownloadHours = schedule.DownloadHours,
        Follows = schedule.Follows,
        Enabled = schedule.Enabled,
    };

    private static string[] Texts(IReadOnlyList<string?>? texts) => [.. (texts ?? []).OfType<string>()];
}
