using NannyOrleans.Contracts.Audit;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Ctl.Access;

/// <summary>Names for the ids in the audit log. What is gone keeps its id.</summary>
/// <param name="machines">The name of each machine, by its id.</param>
/// <param name="clusters">The names of the clusters.</param>
internal sealed class AuditNames(IReadOnlyDictionary<string, string?> machines, ClusterNames clusters)
{
    public static async Task<AuditNames> Read(NannyServer server, CancellationToken cancellation)
    {
        var rows = await server.List<GuestRow>("api/agents?fields=id,name", cancellation);
        var machines = rows.DistinctBy(IdOf).ToDictionary(IdOf, machine => machine.Text(row => row.Name));
        return new(machines, await ClusterNames.Read(server, cancellation));

        static string IdOf(Answer<GuestRow> machine) => machine.Text(row => row.Id)!;
    }

    /// <summary>The person that an actor is; null for an agent, the server, and a person whose name alone would mean those.</summary>
    public static string? PersonOf(string? actor) => actor?.Split(' ', 2) switch
    {
        [.., "system" or "nobody"] => null,
        ["person", var name] => name,
        [var name] => name,
        _ => null,
    };

    public string? Who(Answer<AuditView> entry)
    {
        var actor = entry.Value.Actor;
        if (actor.Split(' ') is ["agent", var id] && machines.GetValueOrDefault(id) is { } host)
        {
            return $"agent of {host}";
        }

        return PersonOf(actor) ?? actor;
    }

    public string Target(Answer<AuditView> entry)
    {
        var target = entry.Value.Target;
        if (target.Split('/') is [{ Length: > 0 } cluster, var host])
        {
            return $"{clusters.Of(cluster)}/{host}";
        }

        return machines.GetValueOrDefault(target) ?? clusters.Of(target);
    }
}
