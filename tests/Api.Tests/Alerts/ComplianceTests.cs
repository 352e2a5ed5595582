using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Alerts;

/// <summary>A report through a real server. The figures of many days are in <c>Scenarios.Tests</c>.</summary>
[NotQuick]
public sealed class ComplianceTests
{
    private const string ReleasedColumns = "Table,Id,Machine,Status,Pending,Security,Days exposed,Days allowed,Not checked,Package,Version,"
        + "Kind,CVE,Since,Days,By,Reason,Until,At,Approved by,Operation,Seal,";

    [Fact]
    public async Task A_report_names_approver_hold_and_what_was_not_checked_and_keeps_text_as_text()
    {
        await using var fleet = await Start(true, null, Looking, ("NANNY_Reports__Organisation", "Example Ltd"));
        await fleet.AddCluster(1, Guest("=1+<b>"), Guest("off") with { Status = GuestStatus.Stopped });
        fleet.Publish("openssl");
        await fleet.Put("alerts/limits/default", new { security_days = 3 });
        await fleet.Add("packages/exceptions", """{"agent_id":"off","package_names":["mc"],"reason":"@old;=2"}""");
        await fleet.Add("schedules", """{"name":"s","action":"patch-guests","when":"0 0 29 2 *","approval_hours":1}""");
        var run = (await fleet.RunNow("s", RunStatus.AwaitingApproval)).Run;
        await fleet.Add($"schedules/s/runs/{run.Id}/approve", "");
        await fleet.Run("s", run.Start);
        await fleet.Until(() => fleet.Admin.Get("/api/compliance/trend"), trend =>
            trend.Body.Contains("\"open\":0,\"security\":0,\"overdue\":0,\"unchecked\":2"), "a look");
        var day = fleet.Now;
        await fleet.SetClockTo(day.AddDays(364));

        var path = $"/api/compliance?day={day:yyyy-MM-dd}";
        var report = Read<ComplianceReport>((await fleet.Admin.Get(path)).Is(200));
        Assert.Equal(new(Compliant: 1, Overdue: 0, Unknown: 2, Open: 0, Security: 0, Closed: 1, Installs: 1), report.Totals);
        Assert.Equal(report.Totals, Read<ComplianceReport>(await fleet.Admin.Get($"{path}&rows=0")).Totals);
        Assert.All(report.Machines, judged => Assert.Equal(3, judged.Machine.SecurityDays));
        Assert.True(report.Installs is [{ RequestedBy: "admin", ApprovedBy: "admin", Packages: ["openssl (0 → 1)"] }]);
        Assert.Contains(report.Seal!.Split(':')[1], (await fleet.Admin.Get("/api/audit")).Body);
        var csv = (await fleet.Admin.Get($"{path}&format=csv")).Body;
        Assert.Matches("(?s)off,unknown,unknown,.*it does not run.*\"'=1\\+<b>\",compliant.*Held packages.*admin,\"'@old;'=2\"", csv);
        Assert.DoesNotMatch(",\"?[=+@-]", csv);
        Assert.StartsWith(ReleasedColumns, csv.TrimStart('\uFEFF'));
        Assert.Matches("(?s),Organisation,Source\r\n.*No longer pending[^\r]*,packages\r\n", csv);
        var printed = (await fleet.Admin.Get($"{path}&format=html")).Body;
        Assert.Contains("&lt;b&gt;</td>", printed);
        Assert.Matches($"(?s)Example Ltd.*1 of 3 compliant.*it does not run.*Debian 12.*schedule of admin.*{report.Seal}", printed);
        Assert.Matches("(?s)1 of 3 compliant.*Vulnerabilities are not checked on .*: advisories are off.*>Rules<", printed);
        Assert.All(report.Machines, judged => Assert.DoesNotContain(judged.Machine.Id, printed));
        Assert.Contains(report.Installs[0].Operation, (await fleet.Admin.Get($"{path}&format=html&details=true")).Body);
        Assert.Equal(3, Read<ComplianceReport>(await fleet.Admin.Get($"/api/compliance?day={day.AddDays(9):yyyy-MM-dd}")).Totals.Unknown);
        (await fleet.Admin.Get("/api/compliance?day=2020-01-01")).IsProblem(409, "not-recorded");

        Assert.Single(fleet.Hosts).RollBack();
        await fleet.Batch("dry-run", "proxmox_type=='lxc'&&name!='off'");
        Assert.Equal(364, Assert.Single(Read<ComplianceReport>(await fleet.Admin.Get("/api/compliance")).Open).Days);
    }
}
