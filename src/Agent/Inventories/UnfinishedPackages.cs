using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Finds out from dpkg's files whether its work is complete. It takes no lock, so it never disturbs a running upgrade.</summary>
internal sealed class UnfinishedPackages(Host host)
{
    private (DateTime Changed, long Length, bool AreAny)? last;

    /// <summary>True when a package is between two states, or dpkg's journal is not empty; null when that can't be read.</summary>
    public bool? Read()
    {
        try
        {
            // While dpkg works, and after it was killed, its newest states are in files with numbers as names.
            var journal = host.At("/var/lib/dpkg/updates");
            if (Directory.Exists(journal) && Directory.EnumerateFiles(journal).Any(path => Path.GetFileName(path).All(char.IsAsciiDigit)))
            {
                return true;
            }

            // The status has megabytes: it is read again only when it has changed.
            var status = new FileInfo(host.At("/var/lib/dpkg/status"));
            if (last is not { } known || known.Changed != status.LastWriteTimeUtc || known.Length != status.Length)
            {
                known = (status.LastWriteTimeUtc, status.Length, File.ReadLines(status.FullName).Any(IsUnfinished));
                last = known;
            }

            return known.AreAny;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static bool IsUnfinished(string line) => line.StartsWith("Status: ", StringComparison.Ordinal)
        && line.TrimEnd().Split(' ') is not [_, _, "ok", "installed" or "config-files" or "not-installed"];
}
