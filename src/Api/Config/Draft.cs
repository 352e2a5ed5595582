using System.Reflection;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Notifications;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Config;

/// <summary>The stores of settings at one moment.</summary>
internal sealed record Stores(
    ScheduleBook Book, GroupsState Groups, AlertSettings Alerts, IReadOnlyList<ExceptionRecord> Holds, AdvisoryBook Advisories);

/// <summary>
/// The settings as they would be after the changes that are planned so far. The checks of the single routes read them through
/// <see cref="Grains"/>, so they judge a document with the things that it adds, before anything is stored.
/// </summary>
internal sealed class Draft
{
    private Draft(Requester who, HttpContext http, Stores stored, FleetNames names, IReadOnlySet<string> seenSchedules)
    {
        Who = who;
        Services = http.RequestServices;
        Dashboard = NotificationEndpoints.DashboardOf(http.Request);
        Stored = stored;
        Planned = stored;
        Names = names;
        SeenSchedules = seenSchedules;
        Grains = Proxy.Of<IGrainFactory>(GetGrain);
    }

    public Requester Who { get; }

    public IServiceProvider Services { get; }

    public TimeProvider Clock => field ??= Services.GetRequiredService<TimeProvider>();

    /// <summary>The address that the request has come through.</summary>
    public string Dashboard { get; }

    public FleetNames Names { get; }

    /// <summary>The names of the stored schedules that the caller sees, whole or in part.</summary>
    public IReadOnlySet<string> SeenSchedules { get; }

    /// <summary>The version of the document's form. One that names none has the first.</summary>
    public int Version { get; set; } = 1;

    /// <summary>What is stored.</summary>
    public Stores Stored { get; }

    /// <summary>What would be stored.</summary>
    public Stores Planned { get; set; }

    /// <summary>The real fleet with the planned settings. These can only be read.</summary>
    public IGrainFactory Grains { get; }

    /// <summary>The real grains, for writing.</summary>
    public IGrainFactory Real => field ??= Services.GetRequiredService<IGrainFactory>();

    public static async Task<Draft> Read(Requester who, HttpContext http)
    {
        var grains = http.RequestServices.GetRequiredService<IGrainFactory>();
        var stored = new Stores(
            await grains.Book().Get(),
            await grains.GetGrain<IGroupsGrain>(0).All(),
            await grains.Alerting().Get(),
            await grains.GetGrain<IPackageExceptionsGrain>(0).All(),
            await grains.GetGrain<IAdvisoriesGrain>(0).Book());

        // The previews are shared by all callers, so they get the stored book and never the draft.
        var seenSchedules = await http.RequestServices.GetRequiredService<Previews>().NamesFor(who.Rights, stored.Book);
        return new(who, http, stored, await FleetNames.Read(grains, who.Sight), seenSchedules);
    }

    private object? GetGrain(MethodInfo method, object?[]? arguments)
    {
        return method.Invoke(Real, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null) switch
        {
            IScheduleBookGrain => Reading<IScheduleBookGrain, ScheduleBook>(nameof(IScheduleBookGrain.Get), Planned.Book),
            IGroupsGrain => Reading<IGroupsGrain, GroupsState>(nameof(IGroupsGrain.All), Planned.Groups),
            IAlertSettingsGrain => Reading<IAlertSettingsGrain, AlertSettings>(nameof(IAlertSettingsGrain.Get), Planned.Alerts),
            IPackageExceptionsGrain =>
                Reading<IPackageExceptionsGrain, IReadOnlyList<ExceptionRecord>>(nameof(IPackageExceptionsGrain.All), Planned.Holds),
            var other => other,
        };
    }

    private static TGrain Reading<TGrain, TState>(string read, TState state) => Proxy.Of<TGrain>((method, _) =>
        method.Name == read ? Task.FromResult(state) : throw new InvalidOperationException($"A draft has no {method.Name}."));

    /// <summary>An interface whose calls go to one function.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    private class Proxy : DispatchProxy
    {
        private Func<MethodInfo, object?[]?, object?> answer = null!;

        public static T Of<T>(Func<MethodInfo, object?[]?, object?> answer)
        {
            var made = Create<T, Proxy>();
            ((Proxy)(object)made!).answer = answer;
            return made;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => answer(targetMethod!, args);
    }
}
