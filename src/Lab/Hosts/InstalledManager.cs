namespace NannyOrleans.Lab.Hosts;

/// <summary>The version of pve-manager that a host has now, which its updates change.</summary>
internal static class InstalledManager
{
    public static string Read(LabDirectory directory, LabPlan plan, string host)
    {
        var release = plan.ReleaseOf(host);
        var status = $"{directory.Host(host)}/var/lib/dpkg/status";
        var lines = File.Exists(status) ? File.ReadLines(status) : [];
        var version = lines.SkipWhile(line => line is not "Package: pve-manager")
            .FirstOrDefault(line => line.StartsWith("Version: ", StringComparison.Ordinal))?["Version: ".Length..];

        // A test upgrades a host to another release by changing the plan.
        return version is not null && version.StartsWith(release.Name[..3], StringComparison.Ordinal) ? version : release.Manager;
    }
}
