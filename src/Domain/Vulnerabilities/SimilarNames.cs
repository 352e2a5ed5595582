namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Says whether a name is like that of a source package. It errs towards yes: that only makes a machine "not covered".</summary>
/// <param name="sources">The source packages that a vulnerability is about.</param>
internal sealed class SimilarNames(IReadOnlyList<string> sources)
{
    private const int ShortestBeginning = 5;

    private static readonly char[] Digits = [.. "0123456789"];

    // Names under which others ship what the distributions have as a source package of its own. A key has no version.
    private static readonly Dictionary<string, string[]> ShippedIn = new()
    {
        ["apache"] = ["httpd"],
        ["chromium"] = ["chrome", "microsoft-edge", "brave-browser", "vivaldi", "opera-stable"],
        ["firefox-esr"] = ["firefox", "librewolf"],
        ["firmware-nonfree"] = ["pve-firmware"],
        ["ipxe"] = ["pve-qemu"],
        ["mariadb"] = ["mysql"],
        ["moby"] = ["docker"],
        ["mosquitto"] = ["mqtt"],
        ["mysql"] = ["mariadb", "percona-server"],
        ["nginx"] = ["openresty", "angie", "tengine", "swag", "npmplus"],
        ["nodejs"] = ["node"],
        ["openjdk"] = ["jdk", "jre", "java", "temurin", "zulu", "corretto", "amazoncorretto", "msopenjdk", "graalvm"],
        ["postgresql"] = ["postgres", "postgis", "timescaledb", "pgvector", "pgvecto"],
        ["redis"] = ["valkey", "keydb", "redict"],
        ["runc"] = ["containerd"],
        ["seabios"] = ["pve-qemu"],
        ["valkey"] = ["redis"],
    };

    private readonly string[][] wanted =
    [
        .. sources.SelectMany(source => ShippedIn.GetValueOrDefault(string.Join('-', WordsOf(source)), []).Prepend(source))
            .Select(WordsOf).Where(words => words is not []),
    ];

    /// <summary>Others give their builds longer names: pve-qemu-kvm has qemu, lxc-pve has lxc, docker-ce has docker.io.</summary>
    public bool HasPackage(string name)
    {
        var words = WordsOf(name);
        return sources.Contains(name) || wanted.Any(own => own.All(words.Contains));
    }

    /// <summary>The names of images and applications also run words together: nginxproxymanager has nginx.</summary>
    public bool HasProgram(string name)
    {
        var plain = name.ToLowerInvariant().Replace('/', '-').Replace('_', '-');
        var beginnings = wanted.Select(own => string.Concat(own)).Where(beginning => beginning.Length >= ShortestBeginning);
        return HasPackage(plain)
            || beginnings.Any(beginning => WordsOf(plain).Any(word => word.StartsWith(beginning, StringComparison.Ordinal)));
    }

    private static string[] WordsOf(string name) =>
        [.. name.Split('-', '.').Select(word => word.TrimEnd(Digits)).Where(word => word is not ("" or "io"))];
}
