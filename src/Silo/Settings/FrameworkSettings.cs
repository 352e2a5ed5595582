using NannyOrleans.Readers;

namespace NannyOrleans.Silo.Settings;

/// <summary>Checks the settings that Kestrel, the logger and OpenTelemetry read themselves, before they do.</summary>
/// <setting name="NANNY_urls" default="`http://*:8090`">
/// The addresses to listen on, separated by semicolons. Each has an IP address, <c>localhost</c>, or <c>*</c> for all addresses. A host
/// name opens all addresses too, with a warning. An <c>https://</c> address without a certificate gets the server's own authority. A new
/// package writes <c>http://*:8090;https://*:8443</c> into the file. Without that line the unit uses <c>http://127.0.0.1:8090</c>, and a
/// separate <c>nanny-silo</c> uses <c>http://127.0.0.1:8091</c>. <c>ASPNETCORE_URLS</c> is the same setting; <c>NANNY_urls</c> wins.
/// </setting>
public static class FrameworkSettings
{
    /// <summary>The variable that names a collector of traces and metrics.</summary>
    /// <setting name="OTEL_EXPORTER_OTLP_ENDPOINT" default="none">An OpenTelemetry collector for traces and metrics.</setting>
    public const string OtlpEndpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>These settings in the one form that the frameworks read rightly.</summary>
    /// <exception cref="CannotStartException">One is wrong.</exception>
    public static Dictionary<string, string?> Checked(IConfiguration configuration)
    {
        var values = new Dictionary<string, string?>();
        foreach (var key in EndpointKeys(configuration).Prepend(WebHostDefaults.ServerUrlsKey))
        {
            var text = Section.Text(configuration, key, SettingForm.Word);
            if (key == WebHostDefaults.ServerUrlsKey && string.IsNullOrEmpty(configuration[key]))
            {
                continue;
            }

            var addresses = ListenAddresses.Read(text ?? string.Empty);
            values[key] = addresses.Problem is null ? addresses.Value : throw WrongAddresses(configuration, key, addresses.Problem);
            foreach (var warning in ListenAddresses.Warnings(addresses.Value))
            {
                ServerSettings.Of(configuration)?.Warn($"{VariableOf(configuration, key)}: {warning}");
            }
        }

        foreach (var (key, typed) in configuration.GetSection("Logging").AsEnumerable())
        {
            if (!string.IsNullOrEmpty(typed) && key.Contains(":LogLevel:", StringComparison.OrdinalIgnoreCase))
            {
                values[key] = Level(key, SettingText.Clean(typed, SettingForm.Word));
            }
        }

        if (configuration[OtlpEndpoint] is { } collector)
        {
            var text = SettingText.Clean(collector, SettingForm.Word);
            if (text.Length > 0 && SettingValues.WebAddress(text) is null)
            {
                throw new CannotStartException($"{OtlpEndpoint}: It must be an address such as http://collector.example.com:4317.");
            }

            values[OtlpEndpoint] = text;
        }

        return values;
    }

    /// <summary>Makes the failure for addresses to listen on, under the name by which they were given.</summary>
    public static CannotStartException WrongAddresses(IConfiguration configuration, string key, string problem) =>
        new($"{VariableOf(configuration, key)}: {problem}");

    /// <summary>The keys of the addresses in Kestrel's own section. Where there are some, it listens on these alone.</summary>
    internal static IEnumerable<string> EndpointKeys(IConfiguration configuration) =>
        configuration.GetSection("Kestrel:Endpoints").GetChildren().Select(endpoint => $"{endpoint.Path}:Url");

    private static string VariableOf(IConfiguration configuration, string key)
    {
        var isOwn = ServerSettings.Of(configuration)?.TryGet(key, out _) is true;
        if (key == WebHostDefaults.ServerUrlsKey && !isOwn && Environment.GetEnvironmentVariable("ASPNETCORE_URLS") is not null)
        {
            return "ASPNETCORE_URLS";
        }

        return SettingText.Variable(key);
    }

    private static string Level(string key, string text)
    {
        var meant = text.ToLowerInvariant() switch
        {
            "info" => nameof(LogLevel.Information),
            "warn" => nameof(LogLevel.Warning),
            "off" => nameof(LogLevel.None),
            _ => text,
        };
        if (Enum.TryParse<LogLevel>(meant, ignoreCase: true, out var level) && Enum.IsDefined(level) && !meant.Contains(','))
        {
            return level.ToString();
        }

        throw Section.Wrong(key, $"{Reading.Quote(text)} is not known. Write one of: {string.Join(", ", Enum.GetNames<LogLevel>())}.");
    }
}
