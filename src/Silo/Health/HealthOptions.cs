using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Options;

namespace NannyOrleans.Silo.Health;

/// <summary>How a process takes its leave. Section <c>Health</c>.</summary>
internal sealed class HealthOptions
{
    /// <summary>
    /// How long <c>/readyz</c> says "stopping" before the process stops. All else goes on meanwhile. Set it to the time that your load
    /// balancer needs to notice.
    /// </summary>
    [Range(0, 300)]
    public int StopDelaySeconds { get; set; }

    /// <summary>Reads and checks the section.</summary>
    /// <exception cref="CannotStartException">A value can't be read.</exception>
    /// <exception cref="OptionsValidationException">A value is out of its range.</exception>
    public static HealthOptions Read(IConfiguration configuration) => Section.Read(configuration, "Health", new HealthOptionsValidator());
}

[OptionsValidator]
internal sealed partial class HealthOptionsValidator : IValidateOptions<HealthOptions>;
