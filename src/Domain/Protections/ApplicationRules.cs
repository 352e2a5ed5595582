using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// What a job of the source <c>application</c> is told, and when it is refused. Its installation runs unsigned code as root, so that needs
/// an administrator's permission and a snapshot or backup. <see cref="ApplicationNeeds"/> asks for the agent's permission.
/// </summary>
public static class ApplicationRules
{
    /// <summary>No check has shown the address of the guest's helper script.</summary>
    public const string NotChecked = "application-not-checked";

    private const string NotThere = "source-not-there";
    private const string ForgesOff = "Asking forges is off. An administrator can switch it on in the guest settings: ask_forges.";
    private const string NoRepository = "No repository is set for it. An administrator can add one in the guest settings: repository.";
    private const string NoAnswer = "Its forge has not answered yet. Check again later.";

    /// <summary>
    /// Gives a job its applications, and an installation the protection that it needs. Work of another source stays as it is.
    /// <see cref="ProtectionScopes.Apply"/> follows.
    /// </summary>
    /// <param name="entry">The check or installation.</param>
    /// <param name="target">Its machine.</param>
    /// <param name="settings">What holds for that machine: <see cref="GuestScopes.Of"/>.</param>
    /// <param name="protections">The protections by scope.</param>
    /// <param name="groups">The machine's groups.</param>
    /// <param name="forges">The answers for <see cref="AddressesToAsk"/>.</param>
    public static Outcome<OutboxEntry> Apply(
        OutboxEntry entry, Target target, GuestSettings settings, IReadOnlyDictionary<string, Protection> protections,
        IEnumerable<string> groups, ForgeAnswers forges)
    {
        var operation = entry.Operation;
        if (!NeedsCommands(operation) || entry.Job is not PatchJob job)
        {
            return entry;
        }

        if (target.IsHost)
        {
            return new Refusal(
                NotThere, $"{operation.Name} is a Proxmox VE host, where no application is checked or updated. Choose one of its guests.");
        }

        forges = forges.SelectSystem(target.Guest?.PlatformFamily ?? target.Machine!.PlatformFamily);
        var orders = OrdersOf(operation, target, settings, forges);
        if (orders.Count(order => order.VersionCommand is not null) > ApplicationOrder.MaxCount)
        {
            return new Refusal("too-many-applications",
                $"The guest settings give {operation.Name} more than {ApplicationOrder.MaxCount} applications. Remove some of them.");
        }

        var isAllowed = settings.AllowCommands is true;
        if (job.Mode is PatchMode.Apply)
        {
            if (!isAllowed)
            {
                return new Refusal(JobCode.CommandsNotAllowed,
                    $"Updating an application runs unsigned code as root, and that is not allowed for {operation.Name}. "
                    + "An administrator can allow it in the guest settings of this guest or its group: allow_commands.");
            }

            if (orders is [] && operation.Applications?.Approved is null)
            {
                return NothingToRun(operation.Name, target);
            }

            var protection = ProtectionOf(operation, target, protections, groups);
            if (protection.IsRefused)
            {
                return protection.Refusal;
            }

            operation = operation with { Protection = protection.Value };
        }

        // A command travels only where it may run.
        if (!isAllowed || job.Mode is not PatchMode.Apply)
        {
            orders = [.. orders.Select(order => order with { UpdateCommand = null })];
        }

        if (!isAllowed)
        {
            orders = [.. orders.Select(order => order with { VersionCommand = null })];
        }

        return entry with
        {
            Job = job with { Applications = orders, AllowsCommands = isAllowed },
            Operation = operation with
            {
                Applications = RunOf(operation, target, orders),
                Repositories = ListRepositories(operation.Source, orders, settings, forges),
            },
        };
    }

    /// <summary>The helper script and the repositories whose newest versions a job is told. None while asking forges is off.</summary>
    public static IReadOnlyList<string> AddressesToAsk(OperationRecord operation, Target target, GuestSettings settings)
    {
        if (!NeedsCommands(operation) || settings.AskForges is not true)
        {
            return [];
        }

        var repositories = (settings.Applications ?? []).Select(application => application.Repository);
        return [.. repositories.Append(HelperOf(operation, target, settings)?.Address).OfType<string>().Distinct()];
    }

    /// <summary>True for a check or installation of the source that runs commands.</summary>
    public static bool NeedsCommands(OperationRecord operation) =>
        operation.Mode is not null && UpdateSourceKind.Of(operation.Source).NeedsCommands;

    /// <summary>Refuses work that has waited, and whose machine is not found any more: its permission can't be read.</summary>
    public static Refusal Gone(OperationRecord operation) => new(
        JobCode.CommandsNotAllowed,
        $"{operation.Name} is not found any more, so its permission for commands is not known. Start the task again.");

    private static Dictionary<string, string>? ListRepositories(
        string source, ApplicationOrder[] orders, GuestSettings settings, ForgeAnswers forges)
    {
        var repositories = new Dictionary<string, string>();
        foreach (var order in orders)
        {
            var repository = order.Address is { } script
                ? forges.ByAddress.GetValueOrDefault(script)?.Repository
                : settings.Applications?.FirstOrDefault(application => application.Name == order.Name)?.Repository;
            if (repository is not null)
            {
                repositories[$"{source}:{order.Name}"] = repository;
            }
        }

        return repositories.Count is 0 ? null : repositories;
    }

    private static ApplicationOrder[] OrdersOf(OperationRecord operation, Target target, GuestSettings settings, ForgeAnswers forges)
    {
        List<ApplicationOrder> orders = [];
        if (HelperOf(operation, target, settings) is { } helper)
        {
            orders.Add(WithNewest(helper, helper.Address, settings, forges));
        }

        var approved = operation.Applications?.Approved;
        foreach (var application in settings.Applications ?? [])
        {
            var order = new ApplicationOrder(application.Name) { VersionCommand = application.VersionCommand };

            // The plan has shown it as current, as a helper script, or not at all.
            if (approved is null || approved.Contains(new(application.Name)))
            {
                order = order with { UpdateCommand = application.UpdateCommand };
            }

            orders.Add(WithNewest(order, application.Repository, settings, forges));
        }

        return [.. orders];
    }

    // An installation keeps the address that was shown when it was asked for or approved, whatever a later check has found.
    private static ApplicationOrder? HelperOf(OperationRecord operation, Target target, GuestSettings settings)
    {
        var run = operation.Applications;
        var shown = (run?.Approved ?? run?.Orders ?? []).AsEnumerable();
        if (run?.Approved is null)
        {
            shown = shown.Concat(ApplicationRun.Shown(LastCheckOf(target) ?? []));
        }

        var helper = shown.FirstOrDefault(order => order.Address is not null);
        var isReplaced = (settings.Applications ?? []).Any(
            application => application.Name.Equals(helper?.Name, StringComparison.OrdinalIgnoreCase));
        return isReplaced ? null : helper;
    }

    private static IReadOnlyList<ApplicationSeen>? LastCheckOf(Target target) =>
        (target.Guest?.Updates ?? target.Node.Updates).Of(UpdateSourceList.OfGuestSettings.Name)?.Applications;

    private static ApplicationOrder WithNewest(ApplicationOrder order, string? address, GuestSettings settings, ForgeAnswers forges)
    {
        if (address is null)
        {
            return order with { WhyNoNewest = NoRepository };
        }

        if (settings.AskForges is not true)
        {
            return order with { WhyNoNewest = ForgesOff };
        }

        var answer = forges.ByAddress.GetValueOrDefault(address);
        if (answer?.Script?.IsSound() is true)
        {
            order = order with { Script = answer.Script };
        }

        if (answer?.Newest is not [_, ..] newest)
        {
            return order with { WhyNoNewest = answer?.WhyNoNewest ?? NoAnswer };
        }

        // The agent would refuse the whole job.
        if (!NewestVersion.AreSound(newest))
        {
            return order with { WhyNoNewest = "The name of its newest release can't be read as a version." };
        }

        return order with { Newest = newest };
    }

    private static Refusal NothingToRun(string name, Target target)
    {
        if (LastCheckOf(target) is null)
        {
            return new(NotChecked,
                $"No check has shown the helper script of {name} yet. Check its applications for updates first.");
        }

        return new(NotThere,
            $"The last check found no helper script in {name}, and its guest settings have no application. Add one, or check again.");
    }

    private static Outcome<Protection> ProtectionOf(
        OperationRecord operation, Target target, IReadOnlyDictionary<string, Protection> protections, IEnumerable<string> groups)
    {
        const string Why = "An application is only updated after a snapshot or backup";
        if ((target.Guest?.Id ?? target.Machine?.Vm?.Guest) is not { } guest)
        {
            return new Refusal(JobCode.NoProtection,
                $"{Why}, and {operation.Name} is in no known VM. If it is a VM, register its host. Otherwise update it by hand.");
        }

        var asked = operation.Protection ?? new();
        var method = asked.Method ?? ProtectionScopes.Of(protections, guest, groups).Method ?? ProtectionMethod.SnapshotOrBackup;
        if (method is ProtectionMethod.None)
        {
            return new Refusal(JobCode.NoProtection,
                $"{Why}, and the protection of {operation.Name} has the method none. Choose snapshot, backup or snapshot-or-backup.");
        }

        return asked with { Method = method, Need = ProtectionNeed.Required };
    }

    // A check runs version commands at most.
    private static ApplicationRun? RunOf(OperationRecord operation, Target target, ApplicationOrder[] orders)
    {
        if (operation.IsRoutine)
        {
            return null;
        }

        var isInstallation = operation.Mode is PatchMode.Apply;
        var running = orders.Where(order => isInstallation || order.VersionCommand is not null)
            .Select(order => order with { Newest = null, WhyNoNewest = null, Script = null }).ToArray();
        var isPrivileged = target.Guest is { Type: GuestType.Lxc, Seen.Unprivileged: false };
        return new(running) { Approved = operation.Applications?.Approved, IsPrivileged = isPrivileged };
    }
}
