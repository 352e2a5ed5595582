using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;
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
            (Source: $"other{number / 10}", Cve: $"CVE-2098-{10_000 + number}", Fixed: (string?)"1.0-1", Urgency: "low", Summary: "Made up."));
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

    /// <summary>The text of a guest's list: the newest versions, but for its pending updates.</summary>
    public static string ListOfGuest(StagedGuest guest, OsRelease? os)
    {
        var packages = OfDebian(guest.Updates).Select(package => package with { IsHeld = guest.Held.Contains(package.Name) });
        return PackageListText.Write(SystemOf(os?.VersionId ?? "13"), packages, []);
    }

    /// <summary>The same of a host, with the kernel that played hosts run.</summary>
    public static string ListOfHost(StagedUpdate[] updates)
    {
        InstalledPackage[] own =
        [
            OfProxmox("pve-manager", "9.2.10"),
            OfProxmox("proxmox-kernel-6.17", "6.17.4-1"),
            OfProxmox("proxmox-kernel-6.17.4-1-pve-signed", "6.17.4-1") with { Kernel = "6.17.4-1-pve" },
        ];
        var fixes = updates.Where(update => update.Name.StartsWith("proxmox-kernel", StringComparison.Ordinal))
            .Select(update => new NamedFix(update.Name, update.To, "CVE-2099-1009", Severity: null));
        return PackageListText.Write(SystemOf("13"), [.. OfDebian(updates), .. own], fixes);
    }

    private static PackageSystem SystemOf(string version) =>
        new(PlatformFamily.Debian, "debian", version, version is "13" ? "trixie" : "buster", HasAdvisories: false);

    private static InstalledPackage OfProxmox(string name, string version) => new(name, version, name, version, PackageOrigin.Proxmox);

    private static IEnumerable<InstalledPackage> OfDebian(StagedUpdate[] updates) => Newest.Select(package =>
    {
        var version = updates.FirstOrDefault(update => update.Name == package.Name)?.From ?? package.Version;
        return new InstalledPackage(package.Name, version, package.Source, version, PackageOrigin.Distribution);
    });
}
