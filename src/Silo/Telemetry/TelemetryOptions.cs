using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Options;

namespace NannyOrleans.Silo.Telemetry;

/// <summary>What a server's process tells of itself, and whom. Section <c>Telemetry</c>.</summary>
public sealed class TelemetryOptions
{
    /// <summary>
    /// The bearer token with which Prometheus reads <c>/metrics</c>, 16 characters or more. Without it, only administrators may; at a
    /// separate silo, only its own machine.
    /// </summary>
    [MinLength(16, ErrorMessage = "It needs 16 characters or more.")]
    public string? MetricsToken { get; set; }

    /// <summary><c>json</c> writes one object on each line, with ids in their own fields.</summary>
    public LogFormat LogFormat { get; set; }

    /// <summary>Shows administrators the dashboard of the Orleans framework at <c>/orleans</c>. Set it on separate silos too.</summary>
    public bool Dashboard { get; set; }

    /// <summary>Reads and checks the section.</summary>
    /// <exception cref="CannotStartException">A value can't be read.</exception>
    /// <exception cref="OptionsValidationException">A value is out of its range.</exception>
    public static TelemetryOptions Read(IConfiguration configuration) => Section.Read(configuration, "Telemetry", new TelemetryOptionsValidator());
}

/// <summary>How logs are written.</summary>
public enum LogFormat
{
    /// <summary>For people.</summary>
    Text,

    /// <summary>For programs: one JSON object a line.</summary>
    Json,
}

[OptionsValidator]
internal sealed partial class TelemetryOptionsValidator : IValidateOptions<TelemetryOptions>;
