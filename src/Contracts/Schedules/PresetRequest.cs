using System.ComponentModel;
using System.Text.Json;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Sources;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>The body of a preset.</summary>
/// <param name="TimeZone">An IANA time zone; the server's without it.</param>
public sealed record PresetRequest(string? TimeZone = null) : IAudited;
