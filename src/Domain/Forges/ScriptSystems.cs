using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Forges;

/// <summary>Names the functions that a helper script defines for each operating system, of which its library calls the right one.</summary>
internal static class ScriptSystems
{
    public const string UpdateCall = "run_os_update";
    public const string SetupCall = "run_os_setup";

    public static IReadOnlyDictionary<PlatformFamily, string> Suffixes { get; } = new Dictionary<PlatformFamily, string>
    {
        [PlatformFamily.Debian] = "deb_based",
        [PlatformFamily.Alpine] = "alpine",
        [PlatformFamily.Rhel] = "rhel_based",
        [PlatformFamily.Suse] = "suse_based",
        [PlatformFamily.Arch] = "arch_based",
    };
}
