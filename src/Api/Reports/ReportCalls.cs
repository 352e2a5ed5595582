using NannyOrleans.Domain;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Grains.Compliance;

namespace NannyOrleans.Api.Reports;

/// <summary>Gets reports: as they are from a silo in this process, and packed from another.</summary>
internal sealed class ReportCalls(IGrainFactory grains, bool isEmbedded)
{
    public async Task<Outcome<ComplianceReport>> Get(ComplianceQuery query)
    {
        var compliance = grains.GetGrain<IComplianceGrain>(0);
        if (isEmbedded)
        {
            return await compliance.Report(query);
        }

        var packed = await compliance.Packed(query);
        if (packed.IsRefused)
        {
            return packed.Refusal;
        }

        return packed.Value.Unpack();
    }
}
