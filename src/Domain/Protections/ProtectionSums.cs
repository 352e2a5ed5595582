using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>The lists of all scopes of a guest are joined, and an agent refuses an update whose lists are too long.</summary>
public static class ProtectionSums
{
    /// <summary>Names the list that a new protection makes too long together with the default's; null when there is none.</summary>
    /// <param name="scopes">The protections so far.</param>
    /// <param name="scope">The scope that is saved.</param>
    /// <param name="protection">Its new protection.</param>
    public static (string Field, string Cure)? Problem(IReadOnlyDictionary<string, Protection> scopes, string scope, Protection protection)
    {
        var isDefault = scope is ProtectionScopes.Default;
        var before = scopes.GetValueOrDefault(scope) ?? new();
        foreach (var (_, other) in scopes.Where(entry => isDefault != (entry.Key == ProtectionScopes.Default)))
        {
            var joined = protection.Over(other);
            var joinedBefore = before.Over(other);
            if (joined.Probes!.Count > Math.Max(Protection.MaxProbes, joinedBefore.Probes!.Count))
            {
                return ("probes", Cure(joined.Probes.Count));
            }

            if (joined.Ignore!.Count > Math.Max(Protection.MaxProbes, joinedBefore.Ignore!.Count))
            {
                return ("ignore", Cure(joined.Ignore.Count));
            }
        }

        return null;
    }

    private static string Cure(int count) =>
        $"Together with the health checks of its other scope, a guest would have {count}, and each update would be refused. "
        + $"The limit is {Protection.MaxProbes}.";
}
