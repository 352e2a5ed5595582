using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Dashboard.Pages.Protections;

/// <summary>A protection in a line, and the choices of its form.</summary>
internal static class ProtectionWords
{
    public static readonly (string, string) Wider = (string.Empty, "As set for all, or for its groups");

    public static readonly (string, string)[] Methods =
        [Wider, ("snapshot-or-backup", "Snapshot, else backup"), ("snapshot", "Snapshot"), ("backup", "Backup"), ("none", "Nothing")];

    public static string Of(IReadOnlyList<ProtectionGap> gaps) =>
        $"{Show.Count(gaps.Count, "guest")} can't be protected: {Show.Line(string.Join(", ", gaps.Take(20).Select(gap => gap.Name)), 120)}";

    /// <summary>What a scope sets. Where it sets no method, it says whose holds: "nothing is set" would read as unprotected.</summary>
    /// <param name="scope">The scope.</param>
    /// <param name="forAll">The protection of all guests; null while it is not known.</param>
    public static string OfScope(ProtectionView scope, Protection? forAll)
    {
        if (scope.Scope is ProtectionScopes.Default || scope.Spec.Method is not null)
        {
            return Of(scope.Spec);
        }

        if (!scope.Scope.StartsWith(ProtectionScopes.Group, StringComparison.Ordinal) || forAll is null)
        {
            return $"Snapshot or backup as for its groups or for all guests. {Rest(scope.Spec)}";
        }

        var inherited = Of(scope.Spec.Over(forAll));
        return $"As for all guests: {char.ToLowerInvariant(inherited[0])}{inherited[1..]}";
    }

    public static string Of(Protection one) => string.Concat(
        one.Method switch
        {
            ProtectionMethod.Snapshot => "A snapshot before each update",
            ProtectionMethod.Backup => "A backup before each update",
            ProtectionMethod.SnapshotOrBackup => "A snapshot, or else a backup, before each update",
            _ => "No snapshot or backup before updates",
        },
        one.Saves() && !one.IsRequired() ? ", if possible. " : ". ",
        Rest(one));

    private static string Rest(Protection one) => string.Concat(
        one.Rollback switch
        {
            RollbackRule.Never => "Only a user rolls back. ",
            RollbackRule.WithData => "A bad update is rolled back even if data is lost. ",
            _ => null,
        },
        one.NeverRestart is [_, ..] ? $"Never restarted: {string.Join(", ", one.NeverRestart)}. " : null,
        one.Probes is [_, ..] ? $"Health checks: {string.Join(", ", one.Probes)}." : null);
}
