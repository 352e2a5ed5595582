using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Clusters;

internal sealed partial class ClusterGrain
{
    public Task AdvisoriesChanged() => Task.CompletedTask;

    public Task<ClusterHoles> SumHoles(IReadOnlyList<MachineLink> machines) => throw new NotImplementedException();

    public Task<IReadOnlyList<MachineHoleList>> ListHoles(HoleQuery query, IReadOnlyList<MachineLink> machines) => throw new NotImplementedException();

    public Task<CveAnswers> FindCve(CveQuery query, IReadOnlyList<MachineLink> machines) => throw new NotImplementedException();

    public Task<PackageAnswers> FindPackages(PackageQuery query, IReadOnlyList<MachineLink> machines) => throw new NotImplementedException();
}
