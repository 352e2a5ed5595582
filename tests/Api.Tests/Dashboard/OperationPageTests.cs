using System.Net;
using System.Text;
using NannyOrleans.Api.Dashboard.Pages.Operations;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class OperationPageTests
{
    [Fact]
    public async Task A_step_of_a_campaign_has_a_page_with_what_its_command_printed()
    {
        var client = new SaidClient(path => path switch
        {
            "/api/operations/01X" => new(200, Encoding.UTF8.GetBytes("""
                {"id":"01X","kind":"campaign-step","agent_id":"c1-qemu-201","name":"db","node":"pve2","cluster":"c1","reason":"Migration to pve1","status":"failed",
                "work":"campaign-step","title":"Migration to pve1",
                "failure":{"code":"command-failed","message":"qm migrate: exit code 255"},"stdout":"ERROR: can't migrate\u001b[2J\n","stderr":"migration aborted\n","created_at":"2026-11-23T12:00:00Z"}
                """)),
            _ => new(404, []),
        });
        await using var pages = DrawnPages.With(client);
        var page = WebUtility.HtmlDecode(await pages.Draw<OperationDetail>(new Dictionary<string, object?> { ["Id"] = "01X" }));
        Assert.Empty(pages.Thrown);
        Assert.Contains("Migration to pve1 of", page, StringComparison.Ordinal);
        Assert.Contains("<div>ERROR: can't migrate?[2J</div><div>migration aborted</div>", page, StringComparison.Ordinal);
        Assert.DoesNotContain("There is no task", page, StringComparison.Ordinal);
    }
}
