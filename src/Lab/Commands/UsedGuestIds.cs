using System.Globalization;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>The VMIDs that 9.3 records as used, and refuses with <c>next-id: unique=1,enforce=1</c>.</summary>
internal sealed class UsedGuestIds(LabHost host)
{
    private const string List = "virtual-guest/used-guest-ids";

    /// <summary>Records the VMID of a new guest, or says why it may not have it.</summary>
    public string? Register(int vmid)
    {
        if (!host.Release.Has("9.3")) { return null; }
        const string Key = "next-id:";
        var line = ReadLines("datacenter.cfg").FirstOrDefault(line => line.StartsWith(Key, StringComparison.Ordinal));
        var options = GuestConf.SubKeys(line?[Key.Length..].Trim() ?? "");
        if (IsUsed(vmid) && options.GetValueOrDefault("unique") is "1" && options.GetValueOrDefault("enforce") is "1")
        {
            return $"guest ID {vmid} was used before";
        }

        Record(vmid);
        return null;
    }

    public void Record(int vmid)
    {
        if (!host.Release.Has("9.3") || IsUsed(vmid)) { return; }
        var lines = ReadLines(List).Append($"{vmid}");
        new ClusterFiles(host.Directory, host.Plan).Write(host.Name, List, string.Concat(lines.Select(line => $"{line}\n")));
    }

    private bool IsUsed(int vmid) => ReadLines(List).Select(line => line.Split('-')).Any(ends =>
        int.Parse(ends[0], CultureInfo.InvariantCulture) <= vmid && vmid <= int.Parse(ends[^1], CultureInfo.InvariantCulture));

    private string[] ReadLines(string file) =>
        File.Exists($"{host.EtcPve}/{file}") ? File.ReadAllLines($"{host.EtcPve}/{file}") : [];
}
