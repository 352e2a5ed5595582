namespace NannyOrleans.Scripts.Tests;

/// <summary>A package to be built with dpkg-deb.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">Its version.</param>
internal sealed record Package(string Name, string Version)
{
    /// <summary>Its architecture; <c>all</c> unless said otherwise.</summary>
    public string Architecture { get; init; } = "all";

    /// <summary>Who has packaged it.</summary>
    public string Maintainer { get; init; } = "Tests <tests@example.org>";

    /// <summary>More lines of its control file, such as <c>Depends: x</c>.</summary>
    public string Fields { get; init; } = "";

    /// <summary>Whole lines that only a repository's index has of it, such as <c>Phased-Update-Percentage: 0</c>.</summary>
    public string IndexFields { get; init; } = "";

    /// <summary>The content of its configuration file <c>/etc/NAME.conf</c>; null when it has none.</summary>
    public string? Configuration { get; init; }

    /// <summary>The path of that file, if it is another.</summary>
    public string? ConfigurationPath { get; init; }

    /// <summary>The path of a file that any other package may have, too, such as <c>/usr/share/app/ca.qm</c>; null when it has none.</summary>
    public string? Ships { get; init; }

    /// <summary>What runs before it is unpacked; null when nothing does.</summary>
    public string? PreInstall { get; init; }

    /// <summary>What runs after it is unpacked; null when nothing does.</summary>
    public string? PostInstall { get; init; }

    /// <summary>The trigger of another package that it activates; null for none.</summary>
    public string? Activates { get; init; }

    /// <summary>The answer, unless somebody gave another, to <c>NAME/answer</c>, which it asks by debconf; null when it asks nothing.</summary>
    public string? Asks { get; init; }

    /// <summary>Its control file.</summary>
    public string Control =>
        $"Package: {Name}\nVersion: {Version}\nArchitecture: {Architecture}\nMaintainer: {Maintainer}\n" +
        (Fields.Length > 0 ? Fields + "\n" : "") + "Description: a package for tests\n";

    /// <summary>Builds it into <paramref name="directory"/> and returns the file's path.</summary>
    public async Task<string> Build(string directory)
    {
        var tree = Directory.CreateTempSubdirectory("nanny-package-").FullName;
        try
        {
            Directory.CreateDirectory($"{tree}/DEBIAN");
            Directory.CreateDirectory($"{tree}/usr/share/{Name}");
            File.WriteAllText($"{tree}/DEBIAN/control", Control);
            File.WriteAllText($"{tree}/usr/share/{Name}/version.{Architecture}", Version);
            if (Configuration is not null)
            {
                var path = ConfigurationPath ?? $"/etc/{Name}.conf";
                Directory.CreateDirectory(Path.GetDirectoryName(tree + path)!);
                File.WriteAllText(tree + path, Configuration);
                File.WriteAllText($"{tree}/DEBIAN/conffiles", $"{path}\n");
            }

            if (Ships is not null)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(tree + Ships)!);
                File.WriteAllText(tree + Ships, Name);
            }

            if (Activates is not null)
            {
                File.WriteAllText($"{tree}/DEBIAN/triggers", $"activate-noawait {Activates}\n");
            }

            if (Asks is not null)
            {
                File.WriteAllText($"{tree}/DEBIAN/templates", $"Template: {Name}/answer\nType: string\nDefault: {Asks}\nDescription: a question\n");
            }

            var config = Asks is null ? null : $". /usr/share/debconf/confmodule\ndb_input critical {Name}/answer || true\ndb_go || true";
            foreach (var (script, text) in new[] { ("preinst", PreInstall), ("postinst", PostInstall), ("config", config) })
            {
                if (text is not null)
                {
                    File.WriteAllText($"{tree}/DEBIAN/{script}", $"#!/bin/sh\nset -e\n{text}\n");
                    File.SetUnixFileMode($"{tree}/DEBIAN/{script}", (UnixFileMode)0b111_101_101);
                }
            }

            await Command.Succeed("chmod", "-R", "u=rwX,go=rX", tree);

            Directory.CreateDirectory(directory);
            var file = $"{directory}/{Name}_{Version}_{Architecture}.deb";
            await Command.Succeed("dpkg-deb", "--root-owner-group", "-Znone", "--build", tree, file);
            return file;
        }
        finally
        {
            Directory.Delete(tree, recursive: true);
        }
    }
}
