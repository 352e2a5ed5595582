using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Isolations;
using NannyOrleans.Health.Reboots;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Isolations;

/// <summary>How a guest is isolated, or why it isn't.</summary>
/// <param name="Obstacle">Why it has to be updated live; null when it may be isolated.</param>
internal sealed record IsolationPlan(string? Obstacle)
{
    /// <summary>The container's interfaces.</summary>
    public IReadOnlyList<string> Interfaces { get; init; } = [];

    /// <summary>The control group of the update; null if there is an obstacle.</summary>
    public string? UpdateGroup { get; init; }

    /// <inheritdoc cref="IsolationSafety.Services"/>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <inheritdoc cref="IsolationSafety.Databases"/>
    public IReadOnlyList<string> Databases { get; init; } = [];

    /// <inheritdoc cref="IsolationSafety.Containers"/>
    public IReadOnlyList<string> Containers { get; init; } = [];
}

/// <summary>Finds out whether a guest can be isolated, without changing it. Whatever can't be found out is an obstacle.</summary>
internal sealed class IsolationSurvey(PveGuest guest, PatchJob job, HealthChecker checker)
{
    private const int ScriptSeconds = 240;
    private const int Tries = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private readonly ProtectionOrder order = job.Protection!;
    private readonly ServiceRestart restartRules = job.RestartServices ?? new(job.NeverRestart ?? []);

    /// <summary>Plans the isolation of a guest with these health checks.</summary>
    public async Task<IsolationPlan> Run(IReadOnlyList<ProbeResult> before)
    {
        try
        {
            var file = await guest.Read();
            if ((FindObstacleInOrder(file, before) ?? await FindObstacleOnHost(file)) is { } obstacle)
            {
                return new(obstacle);
            }

            return await Inspect(file, before.ToChecks());
        }
        catch (Exception failure) when (failure is StepException or IOException or UnauthorizedAccessException)
        {
            return new($"it could not be inspected ({PlainText.Of(failure.Message, 300)})");
        }
    }

    private string? FindObstacleInOrder(GuestSnapshots file, IReadOnlyList<ProbeResult> before)
    {
        if (order.HoldsServer || before.Any(probe => probe.IsOfType(CheckType.Server)))
        {
            return IsolationObstacles.Server;
        }

        if ((order.IsolationObstacle ?? IsolationObstacles.FindInProtection(order.Policy, file.DataVolumes.Length > 0)) is { } obstacle)
        {
            return PlainText.Of(obstacle, 400);
        }

        if (file.Type is not GuestType.Lxc)
        {
            return IsolationObstacles.Vm;
        }

        return before.Any(probe => probe.IsOfType(CheckType.Unit)) ? null : "it has no systemd to restart its services with";
    }

    private async Task<string?> FindObstacleOnHost(GuestSnapshots file)
    {
        if (GuestSnapshots.Obstacle(file.Conf, await guest.Node.Storages()) is { } noSnapshot)
        {
            return $"{IsolationObstacles.NoSnapshot} ({noSnapshot})";
        }

        if (file.Conf.Pins.FindOutsideState() is { } outside)
        {
            return $"its snapshot doesn't include {outside}";
        }

        if (file.Conf.Pins.HasRawNetwork)
        {
            return "its lxc.net settings may bypass the filter";
        }

        if (file.PendingKeys.Length > 0)
        {
            return "a rollback would discard its pending changes in Proxmox VE";
        }

        return new Programs(guest.Node.Host).Find("nft") is null ? $"the package nftables is not installed on {guest.Node.Name}" : null;
    }

    private async Task<IsolationPlan> Inspect(GuestSnapshots file, HealthResult[] checks)
    {
        var interfaces = file.InterfaceNames;
        if (interfaces.Length is 0 || !interfaces.All(IsInterfaceName))
        {
            return new("it has no network interface that can be filtered");
        }

        var safety = new IsolationSafety(checks, await checker.Observer.ReadFacts(HealthScripts.ObserveIsolation(), ScriptSeconds));
        var obstacle = safety.FindObstacle(interfaces, runsCommand: job.Applications is not null)
            ?? IsolationSafety.FindEscapingCommand(job.Applications ?? []) ?? await FindRebootObstacle()
            ?? await FindSparedService([.. safety.Services, .. safety.Databases]);
        var group = obstacle is null ? await LocateUpdateGroup(safety) : null;
        if (obstacle is null && group is null)
        {
            obstacle = "its update's connections can't be distinguished from those of its services";
        }

        return new(obstacle)
        {
            Interfaces = interfaces,
            UpdateGroup = group?.Path,
            Services = safety.Services,
            Databases = safety.Databases,
            Containers = safety.Containers,
        };
    }

    private static bool IsInterfaceName(string name) =>
        name.Length is > 0 and < 16 && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');

    // A rollback reboots the guest. A short job, such as one that the previous step has started, gets a moment to finish.
    private async Task<string?> FindRebootObstacle()
    {
        for (var attempt = 1; ; attempt++)
        {
            var facts = await checker.Observer.ReadFacts(HealthScripts.ObserveReboot(isContainer: true), ScriptSeconds);
            if (RebootSafety.FindObstacles(facts, new(restartRules.Never)).MaxBy(obstacle => obstacle.NeedsPerson) is not { } obstacle)
            {
                return null;
            }

            if (obstacle.NeedsPerson || attempt is Tries)
            {
                return $"it can't reboot unattended ({obstacle.Cause})";
            }

            await Task.Delay(Pause, checker.Clock, guest.Node.Stopping);
        }
    }

    private async Task<string?> FindSparedService(string[] services)
    {
        var output = await checker.Observer.RunInside(HealthScripts.ListRepairableServices(restartRules, services), ScriptSeconds);
        var rows = output.Split('\n').Select(line => line.Split('\t'));
        var spared = services.Except(rows.Where(row => row is ["restarted", _]).Select(row => row[1])).FirstOrDefault();
        return spared is null ? null : $"{spared} may not be restarted to save its data";
    }

    private async Task<ControlGroup?> LocateUpdateGroup(IsolationSafety safety)
    {
        if ((await guest.Process()).First is not { } init)
        {
            return null;
        }

        return ControlGroup.Locate(ControlGroup.ReadGroupOf(init.Pid), safety.InitGroup, safety.UpdateGroup);
    }
}
