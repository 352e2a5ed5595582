using System.Net;
using NannyOrleans.Api.Dashboard.Pages.PackageHolds;
using NannyOrleans.Contracts.PackageHolds;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class HoldStateDrawnTests
{
    [Fact]
    public async Task The_hold_of_a_rollback_is_not_shown_as_the_lasting_hold_of_a_person()
    {
        var day = new DateTimeOffset(2026, 12, 29, 12, 0, 0, TimeSpan.Zero);
        var hold = new HoldView("1", "lxc-100", ["nginx"], "Waiting for the vendor", null, false, "admin", day)
        {
            OfRollback = true,
            UpdateRolledBack = true,
            Versions = new Dictionary<string, string> { ["nginx"] = "2" },
        };
        await using var pages = DrawnPages.With(new SaidClient(_ => new(404, [])));

        var page = WebUtility.HtmlDecode(await pages.Draw<HoldState>(new Dictionary<string, object?> { ["Of"] = hold }));

        Assert.Contains(">after the rollback of 29 Dec, until a newer version appears<", page);
        Assert.DoesNotContain("admin", page);
    }
}
