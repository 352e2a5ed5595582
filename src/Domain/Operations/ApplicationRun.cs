using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Operations;

/// <summary>The unsigned code that an operation of the source <c>application</c> may run.</summary>
/// <param name="Orders">Its addresses and commands. A command may have a password in it, so only administrators see one.</param>
public sealed record ApplicationRun(IReadOnlyList<ApplicationOrder> Orders)
{
    /// <summary>The applications of the approved plan, with their addresses; null without a plan.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ApplicationOrder>? Approved { get; init; }

    /// <summary>True when it runs in a privileged container.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPrivileged { get; init; }

    /// <summary>The start of an operation's run that follows a plan; null for a plan of another source, and without a plan.</summary>
    public static ApplicationRun? Following(PinnedPlan? plan) =>
        plan?.Applications is { } approved ? new([]) { Approved = approved } : null;

    /// <summary>What a check has shown that an installation would run; null for a check of another source.</summary>
    public static IReadOnlyList<ApplicationOrder>? PlannedBy(OperationRecord check)
    {
        if (!UpdateSourceKind.Of(check.Source).NeedsCommands)
        {
            return null;
        }

        var due = (check.Findings?.Applications ?? [])
            .Where(item => item is { State: ApplicationState.Newer or ApplicationState.Unknown, LeftAlone: null });
        return [.. Shown(due).Take(ApplicationOrder.MaxCount + 1)];
    }

    /// <summary>The names and addresses of a check's items. An item with a name or address that no job may carry is left out.</summary>
    public static IEnumerable<ApplicationOrder> Shown(IEnumerable<ApplicationSeen> items)
    {
        var source = UpdateSourceList.OfGuestSettings.Name;
        return items
            .Where(item => SourceName.IsPrefixOf(source, item.Name))
            .Select(item => new ApplicationOrder(item.Name[(source.Length + 1)..]) { Address = item.Origin })
            .Where(order => ApplicationOrder.IsName(order.Name) && (order.Address is null || ApplicationOrder.IsAddress(order.Address)));
    }

    /// <summary>Names the risk to the host; null when an operation has none.</summary>
    public static string? Warning(OperationRecord operation)
    {
        if (operation.Applications is not { IsPrivileged: true })
        {
            return null;
        }

        return $"{operation.Name} is a privileged container. Unsigned code that runs as root in it can take over "
            + $"the host {operation.Node}, and a rollback does not undo that. Restore a backup of it as an unprivileged container.";
    }

    /// <summary>Every address, and the digest of every command, as the end of a line of the audit log.</summary>
    public string ForAudit()
    {
        List<string> parts = [];
        foreach (var order in Orders)
        {
            if (order.Address is not null)
            {
                parts.Add($", application {order.Name}: helper script {order.Address}");
            }

            if (order.VersionCommand is not null)
            {
                parts.Add($", application {order.Name}: version command {AuditTexts.DigestOf(order.VersionCommand)}");
            }

            if (order.UpdateCommand is not null)
            {
                parts.Add($", application {order.Name}: update command {AuditTexts.DigestOf(order.UpdateCommand)}");
            }
        }

        if (IsPrivileged)
        {
            parts.Add(", in a privileged container");
        }

        return string.Concat(parts);
    }
}
