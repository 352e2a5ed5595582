using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Exceptions;

/// <summary>The event after which the server placed a hold.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<HoldCause>))]
public enum HoldCause
{
    /// <summary>The update was rolled back or reverted, so the machine has the held versions only if a user installed them.</summary>
    [JsonStringEnumMemberName("rolled-back")]
    RolledBack,

    /// <summary>The update failed its health checks but was not rolled back, so the held versions are still installed.</summary>
    [JsonStringEnumMemberName("still-installed")]
    StillInstalled,
}
