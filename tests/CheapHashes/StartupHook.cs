using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.DependencyInjection;

[assembly: HostingStartup(typeof(StartupHook))]

/// <summary>
/// Lets <c>DOTNET_STARTUP_HOOKS</c> make the password hashes of a test server cheap. The product has no setting that weakens them.
/// </summary>
internal sealed class StartupHook : IHostingStartup
{
    public static void Initialize() =>
        Environment.SetEnvironmentVariable("ASPNETCORE_HOSTINGSTARTUPASSEMBLIES", typeof(StartupHook).Assembly.GetName().Name);

    public void Configure(IWebHostBuilder builder) =>
        builder.ConfigureServices(services => services.Configure<PasswordHasherOptions>(options => options.IterationCount = 1000));
}
