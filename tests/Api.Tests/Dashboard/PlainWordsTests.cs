using NannyOrleans.Api.Dashboard.Pages.Audit;
using NannyOrleans.Api.Reports;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class PlainWordsTests
{
    [Theory]
    [InlineData("add-package-exception", null, "Add hold")]
    [InlineData("queue-job", "operation 01MAZYZ2D7, rollback", "Queue task: rollback")]
    [InlineData("queue-job", "operation 01MAZYZ2D7, patch apply, batch 01MAZYZ2D8", "Queue task: installation")]
    public void The_audit_log_says_an_action_in_words(string action, string? detail, string words) =>
        Assert.Equal(words, AuditWords.Of(action, detail));

    [Theory]
    [InlineData("It is on git.lan. If you trust that server, add it to the setting NANNY_Forges__ScriptServers.", "It is on git.lan.")]
    [InlineData("Outdated libraries are in use: ssh. Restart them, or the whole machine. Debian 11 has ended.", "Outdated libraries are in use: ssh. Debian 11 has ended.")]
    [InlineData("Check it for updates.", "Check it for updates.")]
    public void An_auditor_reads_the_cause_without_the_cure(string reason, string cause) => Assert.Equal(cause, ReportCauses.Of(reason));
}
