using NannyOrleans.Domain;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Advisories;

// Keeps the accepted risks.
internal sealed partial class AdvisoriesGrain
{
    public async Task<Outcome<AcceptedRisk>> Accept(AcceptedRisk risk)
    {
        var next = AcceptedRisks.Put(stored.State.Accepted, risk, clock.GetUtcNow());
        if (next.IsRefused)
        {
            return next.Refusal;
        }

        await StoreAccepted(next.Value);
        return AcceptedRisks.Find(next.Value, risk.Cve, risk.AgentId)!;
    }

    public Task EndAcceptance(string id) => StoreAccepted(AcceptedRisks.Remove(stored.State.Accepted, id));

    public Task MoveSettings(SettingsMove move) => StoreAccepted(MachineSettings.Move(stored.State.Accepted, move, clock.GetUtcNow()));

    public Task DropSettings(SettingsDrop drop) => StoreAccepted(MachineSettings.Drop(stored.State.Accepted, drop));

    private async Task StoreAccepted(IReadOnlyList<AcceptedRisk> next)
    {
        if (!ReferenceEquals(next, stored.State.Accepted))
        {
            await Store(stored.State with { Accepted = next });
        }
    }
}
