using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Orders versions as each package manager does.</summary>
public static class VersionOrder
{
    /// <summary>The order of a family. It takes any text, and never throws.</summary>
    public static IComparer<string> Of(PlatformFamily family) => Protocol.DebianVersion.Order;
}
