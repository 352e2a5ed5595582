using System.Globalization;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Protections;
using NannyOrleans.Contracts.Agents;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Agents;

/// <summary>Hosts, guests and machines, in the guide's words "agents".</summary>
internal static class AgentEndpoints
{
    public static void MapAgents(this IEndpointRouteBuilder routes)
    {
        var agents = routes.MapGroup("/api/agents").WithTags("Agents");
        agents.MapGet("/", List).Needs(Permissions.View).WithName("ListAgents")
            .WithSummary("List hosts, guests and machines: all, or those that a filter selects, or a page of them. The total is in X-Total-Count.")
            .Produces<IEnumerable<AgentRow>>().ProducesValidationProblem();
        agents.MapGet("/{id}", Get).Needs(Permissions.View).WithName("GetAgent")
            .WithSummary("Get one host, guest or machine, by its id or any short form of it.")
            .Produces<AgentRow>().ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        agents.MapPatch("/{id}", Patch).Needs(Permissions.Operate).WithName("PatchAgent").WithMetadata(new AuditAction("annotate")) // nothing is patched
            .WithSummary(
                "Set what can't be discovered: platform_family, tags, notes, the agent inside a VM (vm_agent), whether a VM may be updated "
                + "through its QEMU guest agent (agentless_vm), paid_support_until, and whether a container made from an image is updated "
                + "(update_image). Also set its update_policy. Null removes a value.")
            .Produces<AgentRow>().ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        agents.MapPost("/{id}/revoke", Revoke).Needs(Permissions.Administer).WithName("RevokeAgent")
            .WithSummary("Revoke a host's agent: disconnects it, invalidates its token, and ends its tasks as interrupted. To return, the host must be registered and approved again.")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        agents.MapPost("/{id}/discover", Discover).Needs(Permissions.Operate).WithName("DiscoverAgent")
            .WithSummary("Discover a host's guests now, or read one guest's system again.")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
    }

    /// <param name="query">What is asked for.</param>
    /// <param name="http">Gets the headers.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<IResult> List(
        [AsParameters] AgentListRequest query, HttpContext http, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (wanted, errors) = query.Read(http.Request.Query.Keys);
        if (wanted is null)
        {
            return Problems.Invalid(errors);
        }

        var page = await grains.List(wanted, who.ClusterScope);
        http.Response.Headers["X-Total-Count"] = page.Total.ToString(CultureInfo.InvariantCulture);
        if (query.LinkFor(http.Request, page.Total) is { } link)
        {
            http.Response.Headers.Link = link;
        }

        // As objects: each row is written with the fields of its own kind.
        var rows = await grains.AddScheduledWork([.. page.Rows.Skip(query.Skip)], who.ClusterScope, clock.GetUtcNow());
        return TypedResults.Ok<IEnumerable<object>>(query.Columns is { } columns ? rows.Select(columns.Of) : rows.ToArray<object>());
    }

    /// <param name="id">Its id, or any short form that means one thing alone: lxc-100, guest-lxc-100, lxc-100-web, a vmid, a name.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<Results<Ok<object>, ProblemHttpResult>> Get(
        string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.ResolveAgent(id, who);
        if (target is null)
        {
            return problem!;
        }

        return TypedResults.Ok<object>((await grains.AddScheduledWork([AgentRow.Of(target)!], who.ClusterScope, clock.GetUtcNow()))[0]);
    }

    /// <param name="id">Its id, or any short form that means one thing alone.</param>
    /// <param name="body">What to say of it. Absent fields stay as they are.</param>
    /// <param name="who">Who says so.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="notice">Is told what the guest settings overrule.</param>
    internal static async Task<Results<Ok<object>, ValidationProblem, ProblemHttpResult>> Patch(
        string id, JsonBody<AgentChanges> body, Requester who, IGrainFactory grains, AnswerNotice notice)
    {
        var (change, agent, errors) = body.Value.Read();
        if (change is null)
        {
            return Problems.Invalid(errors);
        }

        var (target, problem) = await grains.ResolveAgent(id, who);
        if (target is null)
        {
            return problem!;
        }

        // What runs inside a VM, and through what, is more than patching what is there. Paid support makes a machine compliant.
        var isForAdministrators = change is not { Agent: null, AgentlessVm: null, PaidSupportUntil: null } || agent is not null;
        if (isForAdministrators && who.Refused(target.Cluster, Permissions.Administer) is { } refused)
        {
            return refused;
        }

        if (agent is not null)
        {
            // Among machines alone: a VM and the host inside it mostly have one name.
            var machines = (await grains.Find(agent, who.ClusterScope)).Where(found => found.Machine?.Node.Agent is not null).ToArray();
            if (machines is not [{ Machine.Node.Agent: { } inside }])
            {
                return Problems.Invalid(new Dictionary<string, string[]>
                {
                    ["vm_agent"] = [machines is [] ? $"There is no standalone agent '{agent}'." : $"'{agent}' matches more than one agent; use one of their ids: {string.Join(", ", machines.Select(machine => machine.Id))}."],
                });
            }

            change = change with { Agent = new(inside) };
        }

        if (await grains.RefusedMember(who, target, change) is { } guarded)
        {
            return guarded;
        }

        if (await grains.Annotate(target, change) is { } refusal)
        {
            return TypedResults.Problem(refusal.ToProblem());
        }

        var (after, gone) = await grains.ResolveAgent(target.Id, who);
        if (change.AgentlessVm is { } flag && after?.Guest is { } vm)
        {
            notice.Say(GuestAgents.FlagOverruled(vm, flag.To is true));
        }

        if (change.Policy is { } wanted && after?.Policy > wanted)
        {
            notice.Say($"Its policy stays {after.Policy.Spell()}, because a tag restricts it. Remove the tag in Proxmox VE.");
        }

        return after is null ? gone! : Row(after);
    }

    /// <param name="id">Its id, or any short form that means one thing alone.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<Results<Accepted<DiscoverAnswer>, ProblemHttpResult>> Discover(string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.ResolveAgent(id, who);
        if (target is null)
        {
            return problem!;
        }

        var refusal = await grains.GetGrain<INodeGrain>(new NodeKey(target.Cluster, target.Node.Name).ToString()).Discover(new(target.Guest?.Vmid));
        return refusal is null
            ? TypedResults.Accepted($"/api/agents/{Uri.EscapeDataString(target.Id)}", new DiscoverAnswer(target.Id, clock.GetUtcNow()))
            : TypedResults.Problem(refusal.ToProblem());
    }

    /// <param name="id">Its id, or any short form that means one thing alone.</param>
    /// <param name="who">Who says so.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="note">Is told whose it was.</param>
    internal static async Task<Results<NoContent, ProblemHttpResult>> Revoke(string id, Requester who, IGrainFactory grains, AuditNote note)
    {
        var (target, problem) = await grains.ResolveAgent(id, who);
        if (target is null)
        {
            return problem!;
        }

        if (target.Guest is not null)
        {
            return TypedResults.Problem(new Refusal("no-agent", $"'{target.Id}' is a guest and has no agent of its own; its host {target.Node.Name} has one.").ToProblem());
        }

        note.Detail = $"{target.Cluster}/{target.Node.Name}";

        // The node first: that is where the power is. After a crash in between the cluster still names the agent, and it can be said again.
        await grains.GetGrain<INodeGrain>(new NodeKey(target.Cluster, target.Node.Name).ToString()).Revoke();
        await grains.GetGrain<IClusterGrain>(target.Cluster.Value).Revoke(target.Node.Name);
        return TypedResults.NoContent();
    }

    // As an object: it is written with the fields of its own kind.
    private static Ok<object> Row(Target target) => TypedResults.Ok<object>(AgentRow.Of(target));
}
