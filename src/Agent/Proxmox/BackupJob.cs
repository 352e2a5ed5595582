using System.Text.Json;
using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>One of the owner's backup jobs.</summary>
/// <param name="Row">The job as <c>GET /cluster/backup</c> lists it.</param>
/// <param name="Pools">The pool of each guest that is in one.</param>
internal sealed record BackupJob(JsonElement Row, IReadOnlyDictionary<Vmid, string> Pools)
{
    // What is saved, and how gently. Not the mode, which may stop the guest; not the script and the retention, which are about the job.
    private static readonly string[] TakenOptions =
        ["bwlimit", "ionice", "zstd", "performance", "fleecing", "exclude-path", "stdexcludes", "tmpdir", "pbs-change-detection-mode"];

    public string Id => PlainText.Of(this["id"] ?? "without a name", 60);

    public bool IsEnabled => this["enabled"] is not "0";

    /// <summary>The value of an option; null when the job does not set it.</summary>
    public string? this[string option] => Values(option) is [var first, ..] ? first : null;

    /// <summary>True when it backs the guest up (<c>get_included_guests</c> of PVE::VZDump).</summary>
    public bool Includes(Vmid vmid)
    {
        if (this["pool"] is { } pool)
        {
            return Pools.GetValueOrDefault(vmid) == pool;
        }

        if (this["vmid"] is not null)
        {
            return Lists("vmid", vmid);
        }

        var takesAll = IsSet(Row, "all") || this["exclude"] is not null;
        return takesAll && !Lists("exclude", vmid);
    }

    /// <summary>True when the owner has excluded the guest by its ID.</summary>
    public bool Excludes(Vmid vmid) => Lists("exclude", vmid) && !Includes(vmid);

    /// <summary>The arguments of vzdump that make a backup as this job does.</summary>
    public string[] Options() => [.. TakenOptions.SelectMany(option => Values(option).Select(value => $"--{option}={value}"))];

    /// <summary>All values of an option. Proxmox VE gives a repeated option as a list, and a property string as an object.</summary>
    public IReadOnlyList<string> Values(string option) => Property(Row, option) switch
    {
        { ValueKind: JsonValueKind.Array } list => Texts(list),
        { ValueKind: JsonValueKind.Object } parts => [string.Join(',', Members(parts).Select(part => $"{part.Name}={Word(part.Value)}"))],
        { ValueKind: not JsonValueKind.Null } value when Word(value) is not "" => [Word(value)],
        _ => [],
    };

    private bool Lists(string option, Vmid vmid) => ConfigSection.Words(this[option] ?? string.Empty).Contains($"{vmid}");

    private static string Word(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.True => "1",
        JsonValueKind.False => "0",
        _ => value.ToString(),
    };
}
