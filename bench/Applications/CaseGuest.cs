namespace NannyOrleans.Bench.Applications;

/// <summary>Sets up and inspects the guest of one case.</summary>
internal sealed class CaseGuest(Case planned, Guest guest, Site site)
{
    /// <summary>Where each guest has the folder Scripts.</summary>
    public const string ScriptFolder = "/usr/local/lib/bench";

    private static readonly string[] Connections = ["new", "kept-alive", "queue"];

    private Case upgrade = planned;
    private string oldSchema = "";

    public Case Case => upgrade;

    public Guest Guest => guest;

    /// <summary>Its clients, by the names that <c>clients.py</c> gives them. The first one fetches the application's page.</summary>
    public IReadOnlyList<Client> Clients { get; } =
    [
        new($"{guest}/page", guest),
        .. ListStores(planned).SelectMany(store => Connections.Select(kind => new Client($"{guest}/{store.Protocol}/{kind}", guest))),
    ];

    /// <summary>Its entry in the argument of <c>clients.py</c>.</summary>
    public object ClientSettings => new
    {
        name = guest.Name,
        vmid = guest.Vmid,
        port = upgrade.Application.Port,
        protocol = upgrade.Application.Protocol,
        page = upgrade.Application.Page,
        store_ports = ListStores(upgrade).ToDictionary(store => store.Protocol, store => store.Port),
    };

    public static Guest Plan(Case upgrade, int index)
    {
        // Docker comes with the cached layer of the nights' guest.
        var engine = upgrade.NeedsDocker ? Guest.Home.Packages : "";
        var layers = upgrade.Applications.Select(application => application.Packages).Prepend(engine).Except([""]);
        return new(upgrade.Name, Guest.Server.Vmid + 1 + index, string.Join('+', layers));
    }

    public bool Owns(Store store) => Clients.Any(client => client.Name == store.Client);

    public async Task Publish(Vendor vendor) => upgrade = upgrade with { To = await vendor.Publish(upgrade) };

    public async Task Start()
    {
        await site.Boot(guest);
        await RunStep("prepare_system");
        if (upgrade.NeedsDocker)
        {
            await RunStep("prepare_docker");
        }

        foreach (var (application, _, channel) in upgrade.Installed)
        {
            await RunStep("install_application", application, application.Source is Source.Guest ? null : channel);
        }

        if (upgrade.OwnBuild is not null)
        {
            await RunStep("install_own_build", upgrade.Application);
        }

        await site.RunShell(guest, upgrade.Setup);
        foreach (var (application, _, channel) in upgrade.Installed.Where(release => !release.Application.IsRuntime))
        {
            await RunStep("start_application", application, channel);
        }

        if (ListStores(upgrade).Any())
        {
            await RunStep("start_worker");
        }
    }

    /// <summary>Adds the owner's health check and update command.</summary>
    public async Task Configure(Product product)
    {
        if (upgrade.HealthCheck is not null)
        {
            await product.RunCtl($"nannyctl protection set {guest} --probe '{upgrade.HealthCheck}'");
        }

        if (upgrade.LiveCopyOf is not null)
        {
            await product.RunCtl($"nannyctl protection set {guest} --no-isolate");
        }

        if (upgrade.Channel is not Channel.Command)
        {
            return;
        }

        var name = upgrade.Application.Name;
        var step = upgrade.ErasesData ? "erase_and_update_application" : "update_application";
        await product.RunCtl($"nannyctl applications allow {guest} --yes");
        await product.RunCtl($"nannyctl applications add {name} {guest} --version-command 'cat /opt/{name}/VERSION' "
            + $"--update-command 'sh {ScriptFolder}/guest.sh {step} {name}'");
    }

    public async Task RememberSchema() => oldSchema = await ReadSchema();

    public async Task<CaseState> Inspect(Product product)
    {
        var version = await RunStep("print_version", upgrade.Application, upgrade.Channel);
        var log = await site.RunShell(guest, "cat /var/log/dpkg.log");
        var downgrade = $" upgrade {upgrade.Application.Name}:amd64 {upgrade.To} {upgrade.From}\n";
        var repairs = await product.RunCtl($"nannyctl revert {guest} --list");
        var tables = await Command.Run("nsenter", $"--net={await site.Lab.FindNetwork(guest)}", "/usr/sbin/nft", "list", "tables");
        return new(version.Trim(), oldSchema, await ReadSchema())
        {
            WasDowngraded = log.Contains(downgrade, StringComparison.Ordinal),
            KindOfUpdate = repairs.Split('\n').FirstOrDefault(line => line.Contains("pplication", StringComparison.Ordinal))?.Trim(),
            HasFilter = tables.Contains("nannyorleans", StringComparison.Ordinal),
            Rollbacks = site.Lab.CountTasks(guest, "vzrollback"),
            Installation = await RunStep("print_installation", upgrade.Application, upgrade.Channel),
        };
    }

    private static IEnumerable<Application> ListStores(Case upgrade) =>
        upgrade.Applications.Where(application => upgrade.HasWriters && application.StoresData);

    private async Task<string> ReadSchema() => (await site.RunShell(guest, upgrade.Application.SchemaCommand)).Trim();

    private Task<string> RunStep(string step, Application? application = null, Channel? channel = null) =>
        site.RunShell(guest, $"sh {ScriptFolder}/guest.sh {step} {application?.Name} {application?.Port} {channel}");
}

/// <summary>The installed version after the update, and the version of its data before and after.</summary>
internal sealed record CaseState(string Version, string OldSchema, string Schema)
{
    public required bool WasDowngraded { get; init; }

    public required int Rollbacks { get; init; }

    /// <summary>A text that changes whenever the application is installed.</summary>
    public required string Installation { get; init; }

    /// <summary>The product's own sentence about isolating the guest; null for a build that can't.</summary>
    public required string? KindOfUpdate { get; init; }

    /// <summary>True if the guest's network still has the table of an isolation.</summary>
    public required bool HasFilter { get; init; }

    public bool CanBeIsolated => KindOfUpdate?.Contains("cut off from its clients", StringComparison.Ordinal) is true;

    public bool WasRolledBack => Rollbacks > 0;
}
