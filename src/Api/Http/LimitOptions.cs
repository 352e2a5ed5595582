using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Options;
using NannyOrleans.Silo;

namespace NannyOrleans.Api.Http;

/// <summary>How much one caller may ask. Section <c>Limits</c>.</summary>
internal sealed class LimitOptions
{
    /// <summary>
    /// Requests to <c>/api</c> for each caller. A burst may be ten times as large. Further requests get 429 with <c>Retry-After</c>.
    /// </summary>
    [Range(1, 1_000_000)]
    public int RequestsPerSecond { get; set; } = 100;

    /// <summary>
    /// Requests for registration codes and for their page, from each address. A burst may be twice as large. All addresses together get ten
    /// times this number. Raise it to register hundreds of hosts.
    /// </summary>
    [Range(1, 1_000_000)]
    public int RegistrationsPerMinute { get; set; } = 60;

    /// <summary>Reads and checks the section.</summary>
    /// <exception cref="CannotStartException">A value can't be read.</exception>
    /// <exception cref="OptionsValidationException">A value is out of its range.</exception>
    public static LimitOptions Read(IConfiguration configuration) => Section.Read(configuration, "Limits", new LimitOptionsValidator());
}

[OptionsValidator]
internal sealed partial class LimitOptionsValidator : IValidateOptions<LimitOptions>;
