using System.Text.RegularExpressions;

namespace NannyOrleans.Agent.Kernels;

/// <summary>One version of a package that has one of Proxmox's kernels or its headers, or of a metapackage that brings them.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">Its version.</param>
/// <param name="Depends">Its field of that name.</param>
internal sealed partial record KernelPackage(string Name, string Version, string Depends)
{
    /// <summary>dpkg's state of an installed one, such as <c>half-configured</c>.</summary>
    public string? State { get; init; }

    /// <summary>The file of a version that an update has saved; null for a version from a repository.</summary>
    public string? File { get; init; }

    /// <summary>The release of its kernel; null for a metapackage.</summary>
    public string? Release => OfKernel().Match(Name) is { Success: true } match ? match.Groups["release"].Value : null;

    /// <summary>The series of a metapackage such as <c>proxmox-kernel-6.17</c>; null for any other package.</summary>
    public string? Series => OfSeries().Match(Name) is { Success: true } match ? match.Groups["series"].Value : null;

    public static bool IsOfKernels(string name) =>
        OfKernel().IsMatch(name) || OfSeries().IsMatch(name) || name is "proxmox-default-kernel" or "proxmox-default-headers";

    /// <summary>Reads the paragraphs that <c>dpkg-query -s</c>, <c>apt-cache show</c> and <c>dpkg-deb -f</c> print.</summary>
    public static IEnumerable<KernelPackage> Parse(string paragraphs)
    {
        foreach (var paragraph in paragraphs.Split("\n\n"))
        {
            var fields = paragraph.Split('\n').Select(line => line.Split(": ", 2)).Where(parts => parts.Length is 2)
                .ToLookup(parts => parts[0], parts => parts[1].Trim());
            if (fields["Package"].FirstOrDefault() is { } name && IsOfKernels(name) && fields["Version"].FirstOrDefault() is { } version)
            {
                yield return new(name, version, fields["Depends"].FirstOrDefault() ?? string.Empty)
                {
                    State = fields["Status"].FirstOrDefault()?.Split(' ')[^1],
                };
            }
        }
    }

    /// <summary>True when each of its dependencies on kernel packages is met by one of these.</summary>
    public bool IsSatisfiedBy(IReadOnlySet<string> names) => Depends.Split(',')
        .Select(clause => clause.Split('|').Select(choice => choice.Trim().Split(' ', '(', ':')[0]).ToArray())
        .Where(choices => choices.Any(IsOfKernels))
        .All(choices => choices.Any(names.Contains));

    [GeneratedRegex("^(proxmox|pve)-(kernel|headers)-(?<release>[0-9].*-pve)(-signed)?$")]
    private static partial Regex OfKernel();

    [GeneratedRegex("^(proxmox|pve)-(kernel|headers)-(?<series>[0-9]+[.][0-9]+)$")]
    private static partial Regex OfSeries();
}
