using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>Writes what a check would install, for a person who is asked to agree.</summary>
internal static class PlanLines
{
    /// <summary>A line for each update and removal. An image has its name and tag, and a helper script its address.</summary>
    public static IEnumerable<string> Of(TaskSeen check)
    {
        foreach (var package in check.Patch.Packages ?? [])
        {
            var change = $"{package.Name} {package.From ?? "(new)"} -> {package.To}";
            if (check.Source is not null)
            {
                yield return DigestText.Shorten(WithOrigin(change, package.Origin));
            }
            else
            {
                yield return package.Security ? $"{change} (security)" : change;
            }
        }

        foreach (var item in check.Patch.WithoutVersion ?? [])
        {
            yield return WithOrigin($"{item.Name} {item.Installed ?? "?"} -> newest version not known", item.Origin);
        }

        foreach (var removed in check.Patch.PackagesRemoved ?? [])
        {
            yield return $"{removed} is removed";
        }
    }

    private static string WithOrigin(string line, string? origin) => origin is null ? line : $"{line} ({origin})";
}
