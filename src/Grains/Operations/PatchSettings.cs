using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Scripts;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.PackageHolds;
using NannyOrleans.Grains.Scripts;

namespace NannyOrleans.Grains.Operations;

/// <summary>Reads what each patch is prepared with.</summary>
/// <param name="grains">The control plane.</param>
/// <param name="keys">Sign the catalogue.</param>
/// <param name="sources">The sources of updates.</param>
public sealed class PatchSettings(IGrainFactory grains, ScriptKeys keys, UpdateSources sources)
{
    /// <summary>The sources of updates.</summary>
    public UpdateSources Sources => sources;

    internal ScriptKeys Keys => keys;

    internal Task<IReadOnlyList<ExceptionRecord>> Holds(ExceptionTarget target) => grains.HoldsFor(target);

    internal async Task<Answers> For(ExceptionTarget target)
    {
        var holds = Holds(target);
        var scripts = grains.GetGrain<ICustomScriptsGrain>(0).All();
        var groups = grains.GetGrain<IGroupsGrain>(0).All();
        await Task.WhenAll(holds, scripts, groups);
        return new(await holds, await scripts, await groups);
    }

    internal sealed record Answers(IReadOnlyList<ExceptionRecord> Holds, IReadOnlyList<CustomScript> Scripts, GroupsState Groups);
}

/// <summary>Adds <see cref="PatchSettings"/>.</summary>
public static class PatchSettingsSetup
{
    /// <summary>Adds the one of this process.</summary>
    public static IServiceCollection AddPatchSettings(this IServiceCollection services) =>
        services.AddSingleton<UpdateSources>().AddSingleton<PatchSettings>();
}
