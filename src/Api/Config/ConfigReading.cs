using System.Text.Json;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Config;

namespace NannyOrleans.Api.Config;

/// <summary>Checks the form of a configuration that is sent.</summary>
internal static class ConfigReading
{
    public static ValidationProblem? Problem(this ConfigRequest request)
    {
        if (request.Document.ValueKind is not JsonValueKind.Object)
        {
            return Invalid("It must be an object with sections such as schedules and groups.");
        }

        try
        {
            _ = JsonSerializer.SerializeToUtf8Bytes(request.Document);
            return null;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return Invalid("One of its texts has half of a surrogate pair.");
        }
    }

    private static ValidationProblem Invalid(string cure) => Problems.Invalid(new Dictionary<string, string[]> { ["document"] = [cure] });
}
