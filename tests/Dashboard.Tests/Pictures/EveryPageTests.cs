using Microsoft.Playwright;
using NannyOrleans.Browsing;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>
/// Every page on a phone, a screen and a large screen, without machines, with twenty and with ten thousand. The pictures go to
/// <c>artifacts/tests/browser/SCENE</c>, for a person to look at. <c>NANNY_PAGES</c> names other paths, separated by spaces.
/// </summary>
[Long]
public sealed class EveryPageTests
{
    private static readonly string[] Lists =
    [
        "/", "/updates", "/updates?by=package", "/exceptions", "/guests", "/topology", "/topology?view=graph", "/search?q=next",
        "/release-upgrades", "/host-upgrades",
        "/campaigns", "/campaigns/new", "/schedules", "/schedules?new=true",
        "/calendar", "/groups", "/freezes", "/protection", "/alerts", "/notifications",
        "/mutes", "/compliance", "/operations", "/settings", "/tokens", "/agents", "/scripts", "/people", "/audit",
        "/settings/guests", "/settings/guests?scope=default", "/settings/advisories",
        "/vulnerabilities", "/vulnerabilities/CVE-2099-1001", "/installed-packages?name=openssl&below=3.5.4", "/accepted-risks",
    ];

    private static readonly string[] Things =
    [
        "/clusters/home", "/nodes/home/pve1", "/agents/nextcloud", "/campaigns/new?cluster=home", "/schedules/Guests",
        "/settings/guests?scope=nextcloud", "/release-upgrades/nextcloud",
    ];

    private static readonly Look Wide = new("wide", ColorScheme.Light, 2560, 1440);

    [Fact]
    public Task Without_machines() => LookAt("empty", _ => Task.CompletedTask, Lists);

    [Fact]
    public Task With_twenty_machines() => LookAt("twenty", Scenes.Vulnerable, [.. Lists, .. Things]);

    [Fact]
    public Task With_ten_thousand_machines() => LookAt("large", Scenes.Large, [.. Lists, .. Things]);

    [Fact]
    public Task With_a_cluster_in_its_upgrade() =>
        LookAt("upgrading", StagedUpgrade.Checked, ["/host-upgrades", "/clusters/home", "/nodes/home/pve2"]);

    private static async Task LookAt(string scene, Func<StagedFleet, Task> stage, string[] paths)
    {
        await using var staged = await StagedServer.Start();
        await stage(staged.Fleet);
        var chosen = Environment.GetEnvironmentVariable("NANNY_PAGES")?.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var faults = new List<string>();
        foreach (var path in chosen is { Length: > 0 } ? chosen : paths)
        {
            await staged.Tab.Visit(path);
            await Expect(staged.Tab.Page.GetByRole(AriaRole.Progressbar, new() { Name = "Reading" })).ToHaveCountAsync(0);
            var letters = path[1..].Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-');
            var name = path is "/" ? "overview" : string.Concat(letters);
            foreach (var look in new[] { Look.NarrowPhone, Wide, Look.Dark, Look.Light })
            {
                await staged.TakePicture($"{scene}/{name}", look, wholePage: true);
                if (await staged.Tab.IsTooWide())
                {
                    faults.Add($"{path} is wider than the window ({look.Name}).");
                }

                if (look != Wide && await Record.ExceptionAsync(staged.Tab.Page.HasNoViolation) is { } violation)
                {
                    faults.Add($"{look.Name}: {violation.Message}");
                }
            }
        }

        faults.AddRange(staged.Tab.Complaints);
        Assert.True(faults is [], string.Join('\n', faults));
    }
}
