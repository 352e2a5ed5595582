using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.AppSource;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;

[assembly: HostingStartup(typeof(Apps))]

namespace NannyOrleans.AppSource;

/// <summary>A source of updates that only the tests have: with <c>app-update.sh</c> it is all that a source needs.</summary>
public sealed class Apps : IUpdateSource, IHostingStartup
{
    /// <inheritdoc/>
    public string Name => "app";

    /// <inheritdoc/>
    public bool IsCheckedDaily => false;

    /// <inheritdoc/>
    public bool IsOn(Target machine) => machine.Guest?.Tags.Contains("app") is true;

    /// <inheritdoc/>
    public string? ScriptOf(PatchRoute route) => "app-update.sh";

    /// <inheritdoc/>
    public bool IsItem(string? name) => name is "app:shop/web";

    /// <inheritdoc/>
    public bool CanPin(PatchRoute route) => false;

    /// <inheritdoc/>
    public string SystemOf(PatchRoute route) => Name;

    /// <summary>Adds the source to a server that is started with this assembly.</summary>
    public void Configure(IWebHostBuilder builder) =>
        builder.ConfigureServices(services => services.AddSingleton<IUpdateSource>(this).AddSingleton<IUpdateSource, Staged>());
}
