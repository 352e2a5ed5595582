using System.Reflection;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Settings;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Telemetry;

namespace NannyOrleans.Api.Settings;

/// <summary>Makes the answer about this server.</summary>
internal static class ServerViews
{
    /// <summary>The version of the Debian package that the server came in; null when it was installed otherwise.</summary>
    public static readonly string? PackageVersion =
        Path.Combine(AppContext.BaseDirectory, "version") is var file && File.Exists(file) ? File.ReadAllText(file).Trim() : null;

    /// <summary>As the settings say.</summary>
    public static ServerView Of(DateTimeOffset startedAt, SiloOptions silo, LimitOptions limits, AccessOptions access, OidcOptions oidc, TelemetryOptions telemetry)
    {
        var build = typeof(ServerViews).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";
        return new(
            PackageVersion ?? build.Split('+')[0], build, startedAt, [],
            silo.OnPostgres ? "postgresql" : "sqlite", silo.Embedded, silo.Embedded ? silo.GuestJobsAtOnce : null,
            silo.Embedded ? silo.OperationDays : null,
            limits.RequestsPerSecond, limits.RegistrationsPerMinute, access.SeparationOfDuties, oidc.Provider?.Host, telemetry.MetricsToken is not null, telemetry.Dashboard);
    }
}
