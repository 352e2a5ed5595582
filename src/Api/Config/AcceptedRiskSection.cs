using NannyOrleans.Api.Vulnerabilities;
using NannyOrleans.Contracts.Vulnerabilities;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Config;

/// <summary>The accepted risks that have not ended. Those for all machines are only in the documents of who sees all machines.</summary>
internal sealed class AcceptedRiskSection(Draft draft) : Section(draft)
{
    // A forgotten line must not mean all machines.
    private const string All = "*";

    private readonly Dictionary<Entry, Target> machines = [];

    public override string Name => "accepted_risks";

    public override string Kind => "accepted risk";

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<RiskEntry>("machine", "cluster");

    private DateTimeOffset Now => Draft.Clock.GetUtcNow();

    private Dictionary<string, AcceptedRisk> Risks => field ??= AcceptedRisks.Shown(Draft.Stored.Advisories.Accepted, Who.ClusterScope, Now)
        .Where(risk => risk.Until > Now && (risk.AgentId is not null || Who.Rights.Everywhere.HasFlag(Permissions.View)))
        .ToDictionary(risk => KeyOf(risk.Cve, risk.AgentId));

    public override Task<List<Thing>> Stored() => Task.FromResult(Risks.Values.Select(ThingOf).ToList());

    public override async Task Identify(IReadOnlyList<Entry> entries)
    {
        foreach (var entry in entries)
        {
            FileEnds.SpellOut(entry, "until", Draft.Version);
            var number = CveNumbers.Read(entry.Text("cve"));
            var machine = entry.Text("machine");
            if (number.Problem is { } problem)
            {
                entry.Errors["cve"] = [problem];
            }
            else if (string.IsNullOrEmpty(machine))
            {
                entry.Errors["machine"] = [$"It is missing. Give the name of the machine, or \"{All}\" for all machines."];
            }
            else if (machine is All && entry.Text("cluster") is not null)
            {
                entry.Errors["cluster"] = [$"\"{All}\" means all machines of all clusters. Remove cluster, or name each machine."];
            }
            else if (machine is All || Risks.ContainsKey(KeyOf(number.Value, machine)))
            {
                // The risk of a machine that is gone is exported with that machine's id.
                entry.Key = KeyOf(number.Value, machine);
            }
            else if (Draft.Names.Find(entry) is { } target)
            {
                machines[entry] = await Draft.Grains.Inside(target);
                entry.Key = KeyOf(number.Value, machines[entry].Id);
            }
        }
    }

    public override Task<Step?> Put(Entry entry, Thing? before) => Task.FromResult(StepOf(entry, before));

    public override Step? Remove(Thing thing, Entry errors)
    {
        var risk = Risks[thing.Key];
        if (errors.IsRefused(Who.Refused(risk)))
        {
            return null;
        }

        var step = Removal(thing, "end-accepted-risk", async () =>
        {
            await Grain().EndAcceptance(risk.Id);
            return null;
        });
        return step with { AuditTarget = risk.AgentId ?? risk.Cve };
    }

    private static string KeyOf(string cve, string? agentId) => $"{cve} {agentId ?? All}";

    private Step? StepOf(Entry entry, Thing? before)
    {
        if (RiskOf(entry, before) is not { } risk)
        {
            return null;
        }

        var step = Change(before, ThingOf(risk), "accept-risk", async () => (await Grain().Accept(risk)).Refusal);
        if (step is null || !entry.Passes(risk.Judge(Draft.Planned.Advisories, Who, Now), out var next))
        {
            return null;
        }

        Draft.Planned = Draft.Planned with { Advisories = Draft.Planned.Advisories with { Accepted = next } };
        return step with { AuditTarget = risk.AgentId ?? risk.Cve, AuditDetail = ThingOf(risk).Fields.ToJsonString(Fields.Json) };
    }

    private AcceptedRisk? RiskOf(Entry entry, Thing? before)
    {
        var wanted = entry.As<RiskEntry>();

        // A length such as 30d would move the end each time that the file is applied, and the risk would never count again.
        var end = Moments.ReadDate(wanted.Until, TimeZoneInfo.Utc);
        if (end.Problem is { } problem)
        {
            entry.Errors["until"] = [wanted.Until is null ? "It is missing. Give an end: a date within one year." : problem];
            return null;
        }

        if (before is null && end.Value <= Now)
        {
            entry.Warnings.Add("Its end is past, so it is passed over. You can remove it from the file.");
            return null;
        }

        var request = new AcceptedRiskRequest { Cve = wanted.Cve, Reason = wanted.Reason, Until = wanted.Until };
        if (request.Read(entry.Errors, Who.Name, Now) is not { } risk)
        {
            return null;
        }

        if (machines.TryGetValue(entry, out var machine))
        {
            return AcceptedRiskReading.On(risk, machine);
        }

        var stored = Risks.GetValueOrDefault(entry.Key!);
        return risk with { AgentId = stored?.AgentId, Cluster = stored?.Cluster, Name = stored?.Name };
    }

    private IAdvisoriesGrain Grain() => Draft.Grains.GetGrain<IAdvisoriesGrain>(0);

    private Thing ThingOf(AcceptedRisk risk)
    {
        // The name of a VM means the agent inside it, which a risk from before that agent is not for.
        var target = risk.AgentId is null ? null : Draft.Names.WithId(risk.AgentId);
        var machine = Draft.Names.Machine(target is { Guest.Agent: not null } ? null : target, risk.AgentId ?? All);
        var name = risk.AgentId is null ? "all machines" : Thing.MachineOf(machine);
        var until = FileEnds.Write(risk.Until, Draft.Version);
        return new(KeyOf(risk.Cve, risk.AgentId), $"{risk.Cve} on {name}", Fields.Of(machine, new RiskEntry(risk.Cve, risk.Reason, until)));
    }

    /// <summary>An accepted risk's fields beside its machine.</summary>
    private sealed record RiskEntry(string? Cve = null, string? Reason = null, string? Until = null);
}
