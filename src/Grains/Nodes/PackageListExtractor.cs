using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Moves the list of installed packages from a job's report into the database, before anything refers to its id.</summary>
internal sealed partial class PackageListExtractor(IPackageLists lists, ILogger logger)
{
    /// <summary>Returns the report without the list's text. If the database fails, the agent gets no answer and reports again.</summary>
    public async Task<JobReport> Extract(Job job, JobReport report)
    {
        if (ReportedList.Of(job, report) is not { } list)
        {
            return report;
        }

        if (await TryStore(list))
        {
            return report with { StandardOutput = list.AsStored() };
        }

        LogListLost(logger, report.Id);
        return report with { StandardOutput = list.AsLost() };
    }

    private async Task<bool> TryStore(ReportedList list)
    {
        if (list.Id is not { } id)
        {
            return false;
        }

        if (await lists.Renew(id))
        {
            return true;
        }

        if (list.Text is not { } text || PackageListText.Read(text) is null)
        {
            return false;
        }

        await lists.Add(id, text);
        return true;
    }

    [LoggerMessage(1062, LogLevel.Warning, "Job {Job}: its list of installed packages is damaged or missing; the next check sends it again",
        EventName = "PackageListLost")]
    private static partial void LogListLost(ILogger logger, JobId job);
}
