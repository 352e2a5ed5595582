using System.IO.Enumeration;

namespace NannyOrleans.Health.Observations;

/// <summary>Matches the names of services and programs against globs, as <c>is_named</c> in <c>services.sh</c> does.</summary>
public static class ServiceNames
{
    // No unit wants these, because the system starts them when it needs them. Debian's Apache package starts the last one once.
    private static readonly string[] StartedBySystem =
        ["systemd-*", "user", "user-runtime-dir", "*getty*", "ifup*", "net.*", "dhclient*", "dhcpcd*", "apache-htcacheclean"];

    /// <summary>True for a service that the system starts and stops by itself.</summary>
    public static bool IsStartedBySystem(string service) => Match(service, StartedBySystem);

    /// <summary>True when a pattern names the service or its template, as <c>postgresql</c> does <c>postgresql@17-main</c>.</summary>
    public static bool Match(string name, IEnumerable<string> patterns)
    {
        foreach (var typed in patterns)
        {
            var pattern = typed.EndsWith(".service", StringComparison.Ordinal) ? typed[..^".service".Length] : typed;
            if (FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false)
                || FileSystemName.MatchesSimpleExpression($"{pattern}@*", name, ignoreCase: false))
            {
                return true;
            }
        }

        return false;
    }
}
