using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Protections;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.History;

namespace NannyOrleans.Api.Schedules;

/// <summary>Stores the further settings of a call, each with the audit entry of its own route.</summary>
internal sealed class SettingWrites(HttpContext http, IGrainFactory grains, TimeProvider clock)
{
    /// <summary>Writes the entry first: what can't be written down is not done.</summary>
    public async Task<ProblemHttpResult?> Store(string action, string target, string detail, Func<Task<Refusal?>> store)
    {
        var history = grains.GetGrain<IHistoryGrain>(0);
        var entry = new AuditEntry(clock.GetUtcNow(), Audited.Actor(http.User), action, target, "asked", detail)
        {
            Address = Audited.Address(http),
            Cluster = Audited.ClusterOf(target),
        };
        await history.AddAudit(entry);
        var refusal = await store();
        if (refusal is not null)
        {
            await history.AddAudit(entry with { Result = refusal.Code, Detail = refusal.Message });
        }

        return refusal.ToResult();
    }

    /// <summary>Turns protection on for all guests, unless a person has chosen their method.</summary>
    public async Task<ProblemHttpResult?> TurnProtectionOn(Requester who, bool withReverts)
    {
        const string All = ProtectionScopes.Default;
        var groups = grains.GetGrain<IGroupsGrain>(0);
        var stored = await groups.All();
        if (stored.Protections.GetValueOrDefault(All)?.Method is not null)
        {
            return null;
        }

        // An older silo would drop the field. It is offered after the upgrade.
        var next = ProtectionScopes.TurnedOn(stored.Protections)[All];
        if (!withReverts || !await grains.AreAllSilosUpgraded())
        {
            next = next with { Revert = stored.Protections.GetValueOrDefault(All)?.Revert };
        }

        return stored.JudgeProtection(All, next, who, errors: []).Problem
            ?? await Store("put-protection", All, "method: not set -> snapshot-or-backup", () => groups.Protect(All, next));
    }

    /// <summary>Turns reverts on for all machines.</summary>
    public async Task<ProblemHttpResult?> TurnRevertsOn()
    {
        const string All = ProtectionScopes.Default;
        var groups = grains.GetGrain<IGroupsGrain>(0);
        var next = ((await groups.All()).Protections.GetValueOrDefault(All) ?? new()) with { Revert = true };
        return await Store("put-protection", All, "revert: not set -> true", () => groups.Protect(All, next));
    }
}
