using NannyOrleans.Domain.Guests;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Silo.Audit;
using NannyOrleans.Silo.Tests.Storage;

namespace NannyOrleans.Silo.Tests.Audit;

public sealed class HistoryEntriesTests
{
    [Fact]
    public void No_entry_of_a_task_has_a_command_line()
    {
        const string Line = "TOKEN=hunter2 ./update";
        const string Failed = "Worse after the update: command TOKEN=hunter2 ./probe: exit code 1.";
        var operation = Stored.Ended with
        {
            Applications = new([new ApplicationOrder("shop") { VersionCommand = "TOKEN=hunter2 ./version", UpdateCommand = Line }]),
            Failure = new("probe-failed", Failed),
            LateAnswer = new(JobOutcome.Failed, Failed, Stored.Ended.CreatedAt),
        };
        AuditEntry[] entries =
        [
            HistoryEntries.Queued(operation),
            HistoryEntries.Ended(operation, AuditEntry.System, operation.CreatedAt),
            HistoryEntries.Late(operation, AuditEntry.System, operation.CreatedAt),
        ];

        Assert.All(entries, entry => Assert.DoesNotContain("hunter2", entry.Detail));
        Assert.All(entries, entry => Assert.Contains($"update command {AuditTexts.DigestOf(Line)}", entry.Detail));
    }
}
