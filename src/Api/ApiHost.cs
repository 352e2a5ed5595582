using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Hosting.Systemd;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Advisories;
using NannyOrleans.Api.Agents;
using NannyOrleans.Api.Alerts;
using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Batches;
using NannyOrleans.Api.Campaigns;
using NannyOrleans.Api.Clusters;
using NannyOrleans.Api.Config;
using NannyOrleans.Api.Dashboard;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Diagnoses;
using NannyOrleans.Api.Freezes;
using NannyOrleans.Api.Groups;
using NannyOrleans.Api.Hosting;
using NannyOrleans.Api.Histories;
using NannyOrleans.Api.HostRegistration;
using NannyOrleans.Api.HostUpgrades;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Leaving;
using NannyOrleans.Api.Live;
using NannyOrleans.Api.Metrics;
using NannyOrleans.Api.Notifications;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Api.Packages;
using NannyOrleans.Api.Patches;
using NannyOrleans.Api.People;
using NannyOrleans.Api.Protections;
using NannyOrleans.Api.Reboots;
using NannyOrleans.Api.Reports;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Api.Scripts;
using NannyOrleans.Api.Settings;
using NannyOrleans.Api.Telemetry;
using NannyOrleans.Api.Topologies;
using NannyOrleans.Api.Updates;
using NannyOrleans.Api.Upgrades;
using NannyOrleans.Api.Vulnerabilities;
using NannyOrleans.Contracts.Topologies;
using NannyOrleans.Protocol;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Health;
using NannyOrleans.Silo.Heartbeats;
using NannyOrleans.Silo.Settings;
using NannyOrleans.Silo.Telemetry;

namespace NannyOrleans.Api;

/// <summary>Composes the server: its services, middleware and routes.</summary>
internal static class ApiHost
{
    /// <summary>Builds the server without starting it.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="configure">Replaces services, such as the clock, in a server that runs inside a test.</param>
    public static WebApplication Build(string[] args, Action<WebApplicationBuilder>? configure = null)
    {
        // Settings lie beside the program, wherever it is started from.
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
        var settings = ServerSettings.AddTo(builder.Configuration);
        AccountsStart.FirstPasswordOf(builder.Configuration);
        builder.AddTelemetry("nanny-api");
        builder.AddHealth();
        var silo = SiloOptions.Read(builder.Configuration);
        silo.MakeDataDirectory();
        builder.WebHost.AddListening(builder.Configuration, silo);

        // The tables come before whatever reads them: hosted services start in this order.
        var access = AccessOptions.Read(builder.Configuration);
        builder.Services.AddSingleton(access);
        builder.Services.AddSingleton(ReportOptions.Read(builder.Configuration));
        builder.Services.AddSingleton<ReportTurns>();
        builder.Services.AddSingleton(services => new ReportCalls(services.GetRequiredService<IGrainFactory>(), silo.Embedded));
        var oidc = OidcOptions.Read(builder.Configuration);
        builder.Services.AddAccounts(silo, oidc, RegistrationSetup.AddTo);
        builder.AddDashboard();
        if (silo.Embedded)
        {
            builder.AddSilo(silo, withGateway: false);
        }
        else
        {
            builder.AddSiloClient(silo);
        }

        builder.Services.AddChangeFeed();
        builder.Services.AddSingleton<Refusals>();
        builder.Services.AddHostedService(services => services.GetRequiredService<Refusals>());
        builder.Services.AddSingleton<IAuthorizationMiddlewareResultHandler, AuditedRefusals>();
        builder.Services.AddSingleton<AgentConnections>();
        builder.Services.AddHostedService(services => services.GetRequiredService<AgentConnections>());
        builder.Services.AddSingleton<OperationLog>();
        builder.Services.AddSchedules();
        builder.Services.AddHostedService<CalendarRenewal>();
        builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<AlertTicks>(services, silo));
        builder.AddHeartbeat();
        builder.Services.AddSingleton<HubMessages>();
        builder.Services.AddSignalR()
            .AddHubOptions<Agents.AgentHub>(hub =>
            {
                ServerLimits.Bound(hub);
                hub.AddFilter<HubMessages>();
            })
            .AddJsonProtocol(json => ProtocolJson.Configure(json.PayloadSerializerOptions));
        builder.Services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
            json.SerializerOptions.DictionaryKeyPolicy = null;
            json.SerializerOptions.TypeInfoResolver = json.SerializerOptions.TypeInfoResolver!
                .WithAddedModifier(FailureCures.Add).WithAddedModifier(ReleasedForms.AddWhole).WithAddedModifier(PublishedLedger.Limit);
            json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict; // answers have numbers, and the OpenAPI document says so
        });
        builder.Services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);
        builder.Services.AddProblems();
        builder.Services.AddApiDocument();
        builder.Services.AddSingleton<AgentPlaces>();
        var limits = LimitOptions.Read(builder.Configuration);
        builder.Services.AddRateLimits();
        builder.Services.AddTrustedProxies(builder.Configuration);

        configure?.Invoke(builder);
        var app = builder.Build();
        app.Use(app.Services.GetRequiredService<ApiPipeline>().Take);
        app.UseRouting();
        app.UseSecurityHeaders();
        app.Use(app.Services.GetRequiredService<PlainPort>().LetIn);
        app.UseTrustedProxies();
        app.UseExceptionHandler();
        app.UseStatusCodePages();
        app.UseRegistrationLimits(limits);
        app.UseManualLimits();
        app.UseSignInGate();
        app.Use(SessionCookie.RefuseForeign);
        app.UseAuthentication();
        app.UseNotFoundPage();
        app.UseAuthorization();
        app.UseAntiforgery();
        app.UseCallerLimits(limits);
        app.UsePageLimits();
        app.Use(app.Services.GetRequiredService<AgentPlaces>().LetIn);
        app.MapHealth();
        var telemetry = TelemetryOptions.Read(builder.Configuration);
        app.MapTelemetry(telemetry);
        app.MapOpenApi("/openapi/v1.json");
        app.MapTokens();
        app.MapAuthorize();
        app.MapSignInPage();
        app.MapOidcSignIn(oidc);
        app.MapDevices();
        var audited = app.MapAudited();
        audited.MapSession();
        audited.MapOwnAccount();
        audited.MapPersonalTokens();
        audited.MapPeople();
        audited.MapAgents();
        audited.MapMetrics();
        audited.MapClusters();
        audited.MapInstalledPackages();
        audited.MapPatches();
        audited.MapUpdates();
        audited.MapVulnerabilities();
        audited.MapAcceptedRisks();
        audited.MapBatches();
        audited.MapCampaigns();
        audited.MapSchedules();
        audited.MapRuns();
        audited.MapCalendar();
        audited.MapFreezes();
        audited.MapGroups();
        audited.MapProtections();
        audited.MapGuestSettings();
        audited.MapAdvisories();
        audited.MapRollbacks();
        audited.MapWatches();
        audited.MapReverts();
        audited.MapUndo();
        audited.MapHistory();
        audited.MapDependencies();
        audited.MapHealthCoverage();
        audited.MapAlerts();
        audited.MapAttention();
        audited.MapNotifications();
        audited.MapConfig();
        audited.MapCompliance();
        audited.MapHolds();
        audited.MapReboots();
        audited.MapServiceRestarts();
        audited.MapDiagnoses();
        audited.MapUpgradeChecks();
        audited.MapOperations();
        audited.MapScripts();
        audited.MapTopology();
        audited.MapAudit();
        audited.MapRegistrations();
        audited.MapUpgrades();
        audited.MapLeaving();
        var packages = PackageRepository.Read(builder.Configuration);
        packages.Map(app);
        var server = ServerViews.Of(app.Services.GetRequiredService<TimeProvider>().GetUtcNow(), silo, limits, access, oidc, telemetry);
        var authority = app.Services.GetService<OwnCertificate>()?.Authority;
        audited.MapServer(server with { ReleaseKey = packages.Fingerprint, Authority = authority?.Fingerprint });
        HttpsEndpoints.Map(app, audited, silo, packages.Fingerprint);
        app.MapHub<Agents.AgentHub>(Protocol.AgentHub.Path, ServerLimits.Bound);
        app.MapDashboard();
        app.CheckAudited();
        settings.LogWarnings(app, readsAll: true);

        // An upgrade waits for this, and goes back to the old version without it.
        app.Lifetime.ApplicationStarted.Register(() => new SystemdNotifier().Notify(ServiceState.Ready));
        return app;
    }
}
