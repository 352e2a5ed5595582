using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Lab.Guests;
using NannyOrleans.Lab.Hosts;

namespace NannyOrleans.Lab.Cluster;

/// <summary>The <c>uid</c> in a guest's <c>meta</c>, which pve-manager 9.2.33 and later assign, keep and demand of a target.</summary>
internal sealed partial class GuestUids(LabDirectory directory, LabPlan plan)
{
    private const string Since = "9.2.33";
    private const string Alphabet = "abcdefghijklmnopqrstuvwxyz234567";

    public static bool AreKeptBy(string manager) => Version.Parse(manager.Replace('-', '.')) >= Version.Parse(Since);

    public static string? Of(GuestConf conf) => GuestConf.SubKeys(conf["meta"] ?? "").GetValueOrDefault("uid");

    /// <summary>The <c>meta</c> that a guest of the plan starts with.</summary>
    public static string ForPlanned(int vmid) =>
        $"rtime=1790000000000,uid={string.Concat($"{vmid:D20}".Select(digit => Alphabet[digit - '0']))}";

    /// <summary>Returns what is really written to a file of /etc/pve. Only <see cref="Adopt"/> can change a guest's uid.</summary>
    public string OnWrite(string writer, string file, string content)
    {
        if (GuestFile().Match(file) is not { Success: true } path)
        {
            return content;
        }

        var conf = GuestConf.Parse(content);
        if (!AreKeptOn(path.Groups["node"].Value))
        {
            return Of(conf) is null ? content : conf.With("meta", null).Format();
        }

        var stored = $"{directory.EtcPve(writer)}/{file}";
        var before = GuestConf.Parse(File.Exists(stored) ? File.ReadAllText(stored) : "");
        var meta = Of(before) is null ? null : before["meta"];
        if (meta is null && conf["lock"] is not "migrate")
        {
            meta = CreateMeta(RandomNumberGenerator.GetString(Alphabet, 20));
        }

        return meta == conf["meta"] ? content : conf.With("meta", meta).Format();
    }

    /// <summary>Reserves a VMID for a restore with the uid of its backup, unless another guest has that.</summary>
    public void Adopt(string host, string file, GuestConf backup)
    {
        var etcPve = directory.EtcPve(host);
        var inUse = ClusterFiles.GuestFiles(etcPve)
            .Select(guest => $"{etcPve}/nodes/{guest.Node}/{(guest.Kind is "lxc" ? "lxc" : "qemu-server")}/{guest.Vmid}.conf")
            .Select(path => Of(GuestConf.Parse(File.ReadAllText(path))));
        if (Of(backup) is { } uid && AreKeptOn(host) && !inUse.Contains(uid))
        {
            new ClusterFiles(directory, plan).Append(host, file, $"lock: create\nmeta: {CreateMeta(uid)}");
        }
    }

    /// <summary>Says why a guest may not migrate to an older node; null when it may.</summary>
    public string? RefuseMigration(GuestConf conf, string target) => Of(conf) is null || AreKeptOn(target)
        ? null
        : $"node '{target}' runs Proxmox VE {ReadVersion(target)}, keeping the guest identity requires {Since} or newer"
            + " - upgrade the node first";

    /// <summary>Adds the same to what the API says against a node beforehand.</summary>
    public JsonObject AddRefusal(JsonObject against, GuestConf conf, string target)
    {
        if (RefuseMigration(conf, target) is not null)
        {
            against["guest-identity-unsupported"] = new JsonObject { ["required-version"] = Since, ["version"] = ReadVersion(target) };
        }

        return against;
    }

    private bool AreKeptOn(string host) => plan.Hosts.Any(planned => planned.Name == host) && AreKeptBy(ReadVersion(host));

    private string ReadVersion(string host) => InstalledManager.Read(directory, plan, host);

    private string CreateMeta(string uid) =>
        string.Create(CultureInfo.InvariantCulture, $"rtime={directory.Now.ToUnixTimeMilliseconds()},uid={uid}");

    [GeneratedRegex("^nodes/(?<node>[^/]+)/(?:lxc|qemu-server)/[0-9]+[.]conf$")]
    private static partial Regex GuestFile();
}
