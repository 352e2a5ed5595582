using System.Collections.Frozen;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Scripts;

/// <summary>The patch scripts of this release. They are part of the program; nothing adds to them at run time.</summary>
public static class ScriptCatalogue
{
    private static readonly FrozenDictionary<string, Script> Scripts = Load();

    /// <summary>A script by its file name; null when there is none of that name.</summary>
    public static Script? Find(string name) => Scripts.GetValueOrDefault(name);

    /// <summary>All scripts, by name.</summary>
    public static IReadOnlyList<Script> All { get; } = [.. Scripts.Values.OrderBy(script => script.Reference.Name, StringComparer.Ordinal)];

    // The files that together are one script.
    private static string[] PartsOf(string name) => name switch
    {
        "apt-update.sh" =>
        [
            "common.sh", "services.sh", "service-kinds.sh", "package-list.sh", "downloads.sh",
            "apt-commands.sh", "apt-sources.sh", "apt-install.sh", "apt-security.sh", "apt-removals.sh", "apt-list.sh", name,
        ],
        "release-update.sh" =>
        [
            "common.sh", "helper-script.sh", "apt-commands.sh", "apt-install.sh", "apt-removals.sh", "release-document.sh",
            "release-sources.sh", "release-lists.sh", "release-keys.sh", "release-plan.sh", "release-traps.sh", "release-install.sh", name,
        ],
        "dnf-update.sh" or "zypper-update.sh" =>
            ["common.sh", "services.sh", "service-kinds.sh", "package-list.sh", "downloads.sh", "rpm.sh", name],
        "compose-update.sh" =>
        [
            "common.sh", "applications.sh", "registry.sh", "image-tags.sh", "image-downloads.sh",
            "compose-containers.sh", "compose-files.sh", "compose-jobs.sh", "compose-addresses.sh", "compose-projects.sh",
            "compose-install.sh", name,
        ],
        "podman-update.sh" => ["common.sh", "applications.sh", "registry.sh", "image-tags.sh", "image-downloads.sh", name],
        "application-update.sh" => ["common.sh", "applications.sh", "helper-script.sh", "helper-sources.sh", "helper-states.sh", name],
        _ => ["common.sh", "services.sh", "service-kinds.sh", "package-list.sh", "downloads.sh", name],
    };

    // Takes the place of the empty function in common.sh.
    private static string FindSources()
    {
        var tests = UpdateSourceList.FoundByCheck.Select(kind => $"    if {kind.FoundBy}; then printf ',\"{kind.Name}\"'; fi\n");
        return $"\nfind_sources() {{\n{string.Concat(tests)}}}\n";
    }

    private static FrozenDictionary<string, Script> Load()
    {
        var assembly = Assembly.GetExecutingAssembly();
        return assembly.GetManifestResourceNames().Where(name => name.EndsWith("-update.sh", StringComparison.Ordinal)).Select(name =>
        {
            // The last part runs the script, so all functions stand before it.
            var parts = PartsOf(name);
            byte[] bytes = [.. parts[..^1].SelectMany(Read), .. Encoding.UTF8.GetBytes(FindSources()), .. Read(parts[^1])];
            return new Script(new(name, Convert.ToHexStringLower(SHA256.HashData(bytes))), bytes);
        }).ToFrozenDictionary(script => script.Reference.Name, StringComparer.Ordinal);

        byte[] Read(string name)
        {
            using var stream = assembly.GetManifestResourceStream(name)!;
            using var content = new MemoryStream();
            stream.CopyTo(content);
            return content.ToArray();
        }
    }
}

/// <summary>A catalogue script.</summary>
/// <param name="Reference">Its name and hash.</param>
/// <param name="Content">Its bytes.</param>
public sealed record Script(ScriptReference Reference, ReadOnlyMemory<byte> Content);
