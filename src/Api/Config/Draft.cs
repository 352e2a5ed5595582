using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Notifications;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Config;

/// <summary>The stores of settings at one moment.</summary>
internal sealed record Stores(
    ScheduleBook Book, GroupsState Groups, AlertSettings Alerts, IReadOnlyList<ExceptionRecord> Holds, AdvisoryBook Advisories);

/// <summary>
/// The settings as they would be after the changes that are planned so far. The checks of the single routes are given
/// <see cref="Planned"/>, so they judge a document with the things that it adds, before anything is stored.
/// </summary>
internal sealed class Draft(Requester who, HttpContext http, Stores stored, FleetNames names, IReadOnlySet<string> seenSchedules)
{
    public Requester Who => who;

    public IServiceProvider Services => http.RequestServices;

    public TimeProvider Clock => field ??= Services.GetRequiredService<TimeProvider>();

    /// <summary>The address that the request has come through.</summary>
    public string Dashboard => field ??= NotificationEndpoints.DashboardOf(http.Request);

    public FleetNames Names => names;

    /// <summary>The names of the stored schedules that the caller sees, whole or in part.</summary>
    public IReadOnlySet<string> SeenSchedules => seenSchedules;

    /// <summary>The version of the document's form. One that names none has the first.</summary>
    public int Version { get; set; } = 1;

    /// <summary>The settings that the document could have known.</summary>
    public FileAge File { get; set; } = new([], Planning.Version);

    /// <summary>What is stored.</summary>
    public Stores Stored { get; } = stored;

    /// <summary>What would be stored.</summary>
    public Stores Planned { get; set; } = stored;

    /// <summary>For reading the fleet, and for writing. The settings in the grains are not the planned ones.</summary>
    public IGrainFactory Grains => field ??= Services.GetRequiredService<IGrainFactory>();

    public static async Task<Draft> Read(Requester who, HttpContext http)
    {
        var grains = http.RequestServices.GetRequiredService<IGrainFactory>();
        var stored = new Stores(
            await grains.Book().Get(),
            await grains.GetGrain<IGroupsGrain>(0).All(),
            await grains.Alerting().Get(),
            await grains.Holds().All(),
            await grains.GetGrain<IAdvisoriesGrain>(0).Book());

        // The previews are shared by all callers, so they get the stored book and never the draft.
        var seenSchedules = await http.RequestServices.GetRequiredService<Previews>().NamesFor(who.Rights, stored.Book);
        return new(who, http, stored, await FleetNames.Read(grains, who.ClusterScope), seenSchedules);
    }
}
