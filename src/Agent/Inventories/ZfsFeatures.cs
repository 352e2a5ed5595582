using NannyOrleans.Agent.Linux;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Finds out whether an older kernel could import this node's ZFS pools. Each kernel brings its own ZFS.</summary>
internal sealed class ZfsFeatures(Host host)
{
    // A module has the full name of each feature that it supports, such as com.delphix:head_errlog.
    private const string ListSupported = """
        find "$1" -name 'zfs.ko*' -o -name 'zcommon.ko*' | while read -r module; do
            case $module in *.xz) xz -dc "$module" ;; *.zst) zstd -dc "$module" ;; *) cat "$module" ;; esac
        done | grep -aoE '(com|org)[.][a-z.-]+:[a-z0-9_]+' | sort -u
        """;

    private const int MostNamed = 3;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private readonly Programs programs = new(host);

    /// <summary>Returns the kernels that may be unable to, each with the reason.</summary>
    public async Task<Dictionary<string, string>> FindUnfit(IReadOnlyList<string> kernels, CancellationToken cancellationToken)
    {
        if (kernels.Count is 0 || ZfsPools.Read(host, new(host), []) is not { Count: > 0 })
        {
            return [];
        }

        string[] arguments = ["get", "-H", "-o", "name,property,value", "all"];
        var pools = await programs.RunApart("zpool", arguments, Limit, 1 << 20, cancellationToken);
        if (pools.Problem is { } problem)
        {
            return kernels.ToDictionary(
                kernel => kernel, _ => $"the features of the ZFS pools are not known ({PlainText.Of(problem, 200)})");
        }

        var unfit = new Dictionary<string, string>();
        foreach (var kernel in kernels)
        {
            string[] search = ["-c", ListSupported, "sh", host.At($"/lib/modules/{kernel}/")];
            var supported = await programs.RunApart("sh", search, Limit, 64 << 10, cancellationToken);
            if (Compare(pools.Output, supported.Output) is { } reason)
            {
                unfit[kernel] = PlainText.Of(reason, 400);
            }
        }

        return unfit;
    }

    // A feature that is only enabled has not changed the format on the disks yet.
    private static string? Compare(string properties, string moduleFeatures)
    {
        var supported = moduleFeatures.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(name => $"feature@{name.Split(':')[^1]}").ToHashSet();
        if (supported.Count is 0)
        {
            return "its ZFS module can't be read";
        }

        var missing = properties.Split('\n').Select(line => line.Split('\t'))
            .Where(row => row.Length is 3 && row[1].StartsWith("feature@", StringComparison.Ordinal) && row[2] is "active")
            .Where(row => !supported.Contains(row[1])).Select(row => $"{row[1]} of pool {row[0]}").ToArray();
        return missing is [] ? null : $"its ZFS doesn't support {Wording.FirstOf(missing, MostNamed)}";
    }
}
