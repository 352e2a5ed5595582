using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Protections;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Alerts;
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
    public async Task<ProblemHttpResult?> TurnProtectionOn(Requester who, Setup setup)
    {
        const string All = ProtectionScopes.Default;
        var groups = grains.GetGrain<IGroupsGrain>(0);
        var stored = await groups.All();
        if (stored.Protections.GetValueOrDefault(All)?.Method is not null)
        {
            return null;
        }

        // An older silo would drop these fields. They are offered after the upgrade.
        var next = ProtectionScopes.TurnedOn(stored.Protections)[All];
        var isUpgraded = await grains.AreAllSilosUpgraded();
        if (setup.BlockBadVersions && isUpgraded)
        {
            next = next with { BlockBadVersions = next.BlockBadVersions ?? true };
        }

        if (setup.HoldBlacklisted && isUpgraded)
        {
            next = next with { HoldBlacklisted = next.HoldBlacklisted ?? true };
        }

        if (setup.Isolate && isUpgraded)
        {
            next = next with { Isolate = next.Isolate ?? true };
        }

        if (!setup.Revert || !isUpgraded)
        {
            next = next with { Revert = stored.Protections.GetValueOrDefault(All)?.Revert };
        }

        return stored.JudgeProtection(All, next, who, errors: []).Problem
            ?? await Store("put-protection", All, "method: not set -> snapshot-or-backup", () => groups.Protect(All, next));
    }

    /// <summary>Makes the default notification rule quiet, if that offer is among the accepted ones.</summary>
    public async Task<ProblemHttpResult?> AcceptQuietOffer(string[] accepted)
    {
        const string Name = AlertSettings.ProblemsRule;
        if (!accepted.Contains(OfferNames.Quiet) || !(await grains.Alerting().Get()).Rules.TryGetValue(Name, out var rule))
        {
            return null;
        }

        return await Store("put-rule", Name, "quiet: not set -> true", () => grains.Alerting().PutRule(Name, rule with { Quiet = true }));
    }

    /// <summary>Turns on the parts of the protection for all machines that some accepted offers stand for.</summary>
    public async Task<ProblemHttpResult?> AcceptProtectionOffers(string[] accepted)
    {
        const string All = ProtectionScopes.Default;
        var names = accepted.Intersect([OfferNames.Revert, OfferNames.BlockBadVersions, OfferNames.HoldBlacklisted, OfferNames.Isolate])
            .ToArray();
        if (names.Length is 0)
        {
            return null;
        }

        var groups = grains.GetGrain<IGroupsGrain>(0);
        var stored = (await groups.All()).Protections.GetValueOrDefault(All) ?? new();
        var next = stored with
        {
            Revert = names.Contains(OfferNames.Revert) ? true : stored.Revert,
            BlockBadVersions = names.Contains(OfferNames.BlockBadVersions) ? true : stored.BlockBadVersions,
            HoldBlacklisted = names.Contains(OfferNames.HoldBlacklisted) ? true : stored.HoldBlacklisted,
            Isolate = names.Contains(OfferNames.Isolate) ? true : stored.Isolate,
        };
        var detail = string.Join("; ", names.Select(name => $"{name}: not set -> true"));
        return await Store("put-protection", All, detail, () => groups.Protect(All, next));
    }
}
