namespace NannyOrleans.Scripts.Tests;

/// <summary>How a release upgrade rewrites apt's sources, pins and settings.</summary>
public sealed class ReleaseSourceTests
{
    // As describe_sources writes it.
    private const string Known =
        "http://mirror/debian\tstable\t-\tthere\tdebian\ttrixie\n"
        + "http://mirror/debian\toldstable-updates\t-\tthere\tdebian\tbookworm-updates\n"
        + "http://mirror/debian\toldoldstable\t-\tthere\tdebian\tbullseye\n"
        + "http://mirror/debian\tbullseye\t-\tthere\tdebian\tbullseye\n"
        + "http://mirror/debian\ttesting\t-\tthere\tdebian\tforky\n"
        + "http://cacher:3142/mirror/security\tstable-security\t-\tthere\tdebian\ttrixie-security\n"
        + "http://vendor/apt\tstable\t-\tthere\tother\tbookworm\n";

    [Theory]
    [InlineData("lines", "deb http://any/debian bookworm main # bookworm", "deb http://any/debian trixie main # bookworm")]
    [InlineData("lines", " deb-src\thttp://any/s  bookworm-security main\r", " deb-src\thttp://any/s  trixie-security main\r")]
    [InlineData("lines", "deb [ a=b signed-by=/bookworm ] http://v/bookworm bookworm-pgdg x",
        "deb [ a=b signed-by=/bookworm ] http://v/bookworm trixie-pgdg x")]
    [InlineData("lines", "deb http://v cloud-sdk-bookworm main\ndeb http://v bookworm/db/7.0 main",
        "deb http://v cloud-sdk-trixie main\ndeb http://v trixie/db/7.0 main")]
    [InlineData("lines", "deb http://me:secret@mirror/debian/ stable main", "deb http://me:secret@mirror/debian/ trixie main")]
    [InlineData("lines", "deb http://mirror/debian oldstable-updates main", "deb http://mirror/debian trixie-updates main")]
    [InlineData("lines", "deb http://cacher:3142/mirror/security stable-security x",
        "deb http://cacher:3142/mirror/security trixie-security x")]
    [InlineData("lines", "# deb http://any bookworm main\ndeb http://vendor/apt stable main\ndeb http://v ./\ndeb http://v bookworms x",
        null)]
    [InlineData("lines", "deb http://mirror/debian oldoldstable main\ndeb http://mirror/debian testing main", null)]
    [InlineData("stanzas", "suites:stable\n# bookworm\n bookworm-backports\nURIs: http://mirror/debian\nSigned-By:\n .\n bookworm",
        "suites:trixie\n# bookworm\n trixie-backports\nURIs: http://mirror/debian\nSigned-By:\n .\n bookworm")]
    [InlineData("stanzas", "Suites: bookworm\nEnabled: no\n\nURIs: http://vendor/apt\nSuites: stable bookworm",
        "Suites: bookworm\nEnabled: no\n\nURIs: http://vendor/apt\nSuites: stable trixie")]
    [InlineData("pins", "Package: bookworm\nPin: release n=bookworm-backports", "Package: bookworm\nPin: release n=trixie-backports")]
    [InlineData("pins", "Pin: version 1.0~bookworm", null)]
    [InlineData("settings", "APT::Default-Release \"/^bookworm(|-security)$/\";", "APT::Default-Release \"/^trixie(|-security)$/\";")]
    [InlineData("settings", "APT { default-release \"oldstable\"; };", "APT { default-release \"trixie\"; };")]
    public async Task Only_the_words_that_mean_Debian_12_become_trixie(string kind, string before, string? after)
    {
        Assert.Equal(after ?? before, await Rewrite(kind, before, "bookworm", "trixie"));
        Assert.Equal(after ?? before, await Rewrite(kind, after ?? before, "bookworm", "trixie"));
    }

    [Theory]
    [InlineData("lines", "deb http://mirror/debian stable main", "deb http://mirror/debian bookworm main")] // no release is skipped
    [InlineData("lines", "deb http://mirror/debian bullseye non-free main",
        "deb http://mirror/debian bookworm non-free non-free-firmware main")]
    [InlineData("lines", "deb http://vendor/apt bullseye non-free", "deb http://vendor/apt bookworm non-free")]
    [InlineData("stanzas", "Components: non-free\nURIs: http://mirror/debian\nSuites: oldoldstable",
        "Components: non-free non-free-firmware\nURIs: http://mirror/debian\nSuites: bookworm")]
    public async Task Debian_11_becomes_bookworm_with_its_firmware(string kind, string before, string after) =>
        Assert.Equal(after, await Rewrite(kind, before, "bullseye", "bookworm"));

    private static async Task<string> Rewrite(string kind, string text, string oldName, string newName)
    {
        const string Call = """
            . "$0"
            printf %s "$1" | { printf '%s\n' "$2" | awk -v kind="$3" -v old="$4" -v new="$5" -v target="$5" \
                "$suite_functions$source_rewriter" /dev/fd/4 -; } 4<&0
            """;
        var part = Path.Combine(AppContext.BaseDirectory, "Scripts", "release-sources.sh");

        var result = await Command.Run("sh", ["-c", Call, part, Known, text, kind, oldName, newName]);

        Assert.Equal("", result.Errors);
        Assert.Equal(result.Output == text + "\n" ? 3 : 0, result.ExitCode);
        return result.Output.TrimEnd('\n');
    }
}
