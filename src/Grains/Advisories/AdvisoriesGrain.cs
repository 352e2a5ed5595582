using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Advisories;

[GrainType("advisories")]
internal sealed partial class AdvisoriesGrain([PersistentState("advisories")] IPersistentState<AdvisoryBook> stored) : Grain, IAdvisoriesGrain
{
    public Task<AdvisoryBook> Book() => Task.FromResult(stored.State);

    public Task<IReadOnlyList<CveText>> Describe(string cve) => throw new NotImplementedException();

    // Every change goes through here.
    private Task Store(AdvisoryBook book) => stored.Replace(book with { Revision = stored.State.Revision + 1 }, this);
}
