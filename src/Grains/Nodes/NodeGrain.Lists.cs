using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

// A list of installed packages is stored before anything names it. The report goes on without its text.
internal sealed partial class NodeGrain
{
    public async Task<NodeInventory> DoubtPackages()
    {
        if (Latest.Patches is { Installed: { ConfirmedAt: not null } lists } known)
        {
            latest = Latest with { Patches = known with { Installed = lists with { ConfirmedAt = null } } };
            await reported.Replace(latest, this);
        }

        return Latest;
    }

    // Gives the script's document as it is kept. When the database fails, the agent gets no answer and reports again.
    private async Task<string> Keep(ReportedList list, JobId job)
    {
        if (list.Id is { } id)
        {
            if (await lists.Renew(id))
            {
                return list.AsStored();
            }

            if (list.Text is { } text && PackageListText.Read(text) is not null)
            {
                await lists.Add(id, text);
                return list.AsStored();
            }
        }

        LogListLost(logger, job);
        return list.AsLost();
    }

    [LoggerMessage(1062, LogLevel.Warning, "Job {Job}: its list of installed packages is damaged or missing; the next check sends it again",
        EventName = "PackageListLost")]
    private static partial void LogListLost(ILogger logger, JobId job);
}
