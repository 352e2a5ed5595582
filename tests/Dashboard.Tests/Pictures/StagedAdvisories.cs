using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>The packages of played machines, and advisories for them. All numbers and texts are made up.</summary>
internal static class StagedAdvisories
{
    /// <summary>The one hole that is known to be exploited. The calm fleet does not have it.</summary>
    public const string Exploited = "CVE-2099-1000";

    private static readonly (string Name, string Source, string Version)[] Newest =
    [
        ("bash", "bash", "5.2.37-2"), ("curl", "curl", "8.14.1-2+deb13u2"), ("libc6", "glibc", "2.41-12"),
        ("libwebp7", "libwebp", "1.5.0-0.1+deb13u1"), ("nginx", "nginx", "1.26.3-3+deb13u1"), ("openssl", "openssl", "3.5.4-1~deb13u1"),
        ("perl-base", "perl", "5.40.1-6"), ("tar", "tar", "1.35+dfsg-3.1"), ("tzdata", "tzdata", "2025b-4+deb13u1"),
    ];

    private static readonly (string Source, string Cve, string? Fixed, string Urgency, string Summary)[] Holes =
    [
        ("libwebp", Exploited, "1.5.0-0.1+deb13u1", "high", "A made-up flaw: a crafted picture overwrites memory. <b>Not bold.</b>"),
        ("openssl", "CVE-2099-1001", "3.5.4-1~deb13u1", "high", "A made-up flaw: a crafted certificate ends the process."),
        ("openssl", "CVE-2099-1002", "3.5.4-1~deb13u1", "low", "A made-up flaw in the timing of signatures."),
        ("curl", "CVE-2099-1003", "8.14.1-2+deb13u2", "medium", "A made-up flaw: a cookie is sent to the wrong host."),
        ("curl", "CVE-2099-1004", "8.14.1-2+deb13u1", "low", "A made-up flaw in redirects."),
        ("nginx", "CVE-2099-1005", "1.26.3-3+deb13u1", "low", "A made-up flaw in the mail module."),
        ("glibc", "CVE-2099-1006", null, "low", "A made-up flaw in regular expressions."),
        ("perl", "CVE-2099-1007", null, "low", "A made-up flaw in threads."),
        ("perl", "CVE-2099-1008", null, "low", "A made-up flaw in temporary files."),
    ];

    /// <summary>Imports Debian's advisories and the list of exploited holes. Both are filled up: a nearly empty file is refused.</summary>
    public static async Task Import(StagedFleet fleet)
    {
        var tracker = new JsonObject();
        var others = Enumerable.Range(0, 12_000).Select(number =>
            Holes[0] with { Source = $"other{number / 10}", Cve = $"CVE-2098-{10_000 + number}" });
        foreach (var hole in Holes.Concat(others))
        {
            var release = new JsonObject
            {
                ["status"] = hole.Fixed is null ? "open" : "resolved",
                ["urgency"] = hole.Urgency,
                ["repositories"] = new JsonObject { ["trixie"] = hole.Fixed ?? "1" },
            };
            if (hole.Fixed is not null)
            {
                release["fixed_version"] = hole.Fixed;
            }

            tracker[hole.Source] ??= new JsonObject();
            tracker[hole.Source]![hole.Cve] =
                new JsonObject { ["description"] = hole.Summary, ["releases"] = new JsonObject { ["trixie"] = release } };
        }

        var now = DateTime.UtcNow;
        var listed = Enumerable.Range(0, 1_200).Select(number => $"CVE-2097-{10_000 + number}").Append(Exploited)
            .Select(cve => new { cveID = cve, dateAdded = $"{now.AddDays(-1):yyyy-MM-dd}" }).ToArray();
        var catalogue = new { catalogVersion = $"{now:yyyy.MM.dd}", dateReleased = now, count = listed.Length, vulnerabilities = listed };
        await fleet.Send("POST", "/api/advisories/import", JsonSerializer.Serialize(catalogue));
        await fleet.Send("POST", "/api/advisories/import", tracker.ToJsonString());
    }

    /// <summary>A guest's list as its check reports it: the newest versions, but for its pending updates.</summary>
    public static object ListOfGuest(StagedGuest guest, OsRelease? os) =>
        ListOf(os?.VersionId ?? "13", OfDebian(guest.Updates, guest.Held));

    /// <summary>The same of a host, with the kernel that played hosts run.</summary>
    public static object ListOfHost(StagedUpdate[] updates)
    {
        string[] own =
        [
            "p\tpve-manager\t9.2.10\tp",
            "p\tproxmox-kernel-6.17\t6.17.4-1\tp",
            "p\tproxmox-kernel-6.17.4-1-pve-signed\t6.17.4-1\tp\t\t\t\t6.17.4-1-pve",
        ];
        var fixes = updates.Where(update => update.Name.StartsWith("proxmox-kernel", StringComparison.Ordinal))
            .Select(update => $"f\t{update.Name}\t{update.To}\t\tCVE-2099-1009");
        return ListOf("13", [.. OfDebian(updates, held: []), .. own, .. fixes]);
    }

    private static object ListOf(string release, string[] lines)
    {
        var head = $"packages-1\tapt\t0\tdebian\t{release}\t{(release is "13" ? "trixie" : "buster")}";
        var text = $"{head}\n{string.Join('\n', lines.Order(StringComparer.Ordinal))}\nend\t{lines.Length}\n";
        return new { id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text))), text };
    }

    private static string[] OfDebian(StagedUpdate[] updates, string[] held) =>
    [
        .. from package in Newest
           let version = updates.FirstOrDefault(update => update.Name == package.Name)?.From ?? package.Version
           let flags = held.Contains(package.Name) ? "dh" : "d"
           select $"p\t{package.Name}\t{version}\t{flags}\t\t{package.Source}",
    ];
}
