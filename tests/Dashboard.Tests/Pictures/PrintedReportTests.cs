using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>The compliance report on paper. The files go to <c>artifacts/tests/browser/report</c>, for a person to look at.</summary>
[Long]
public sealed class PrintedReportTests
{
    private static readonly string[] Hosts = ["pve1", "pve2", "pve3"];

    // What Debian publishes for a small server in four weeks; a star marks a security update.
    private static readonly string[] Weeks =
    [
        "*openssl *libssl3t64 *openssl-provider-legacy tzdata ca-certificates base-files",
        "*curl *libcurl4t64 *libxml2 *sudo bash libc6 libc-bin locales",
        "*systemd *libsystemd0 *udev *libudev1 *perl-base dpkg apt libapt-pkg7.0",
        "*openssh-server *openssh-client *libexpat1 *python3.13 *libgnutls30t64 vim-tiny e2fsprogs",
    ];

    [Fact]
    public async Task Seventeen_machines_with_a_month_of_updates_take_three_pages()
    {
        await using var staged = await StagedServer.Start();
        await Stage(staged);

        var page = staged.Tab.Page;
        await staged.Tab.Visit("/compliance");
        await Expect(page.GetByText("14 of 17 compliant")).ToBeVisibleAsync();
        await page.GetByText("Held packages").ClickAsync();
        await page.HasNoViolation();
        await staged.TakePicture("report/page", Look.Light, wholePage: true);

        // Who has chosen dark colours gets them on the screen, and white paper.
        var address = await page.GetByRole(AriaRole.Link, new() { Name = "Open to print" }).First.GetAttributeAsync("href");
        await page.Context.AddCookiesAsync([new() { Name = "nanny_scheme", Value = "dark", Url = $"{staged.Url}" }]);
        await staged.Tab.VisitStill(address!);
        await Expect(page.Locator("html")).ToHaveCSSAsync("color-scheme", "dark");
        await Expect(page.GetByRole(AriaRole.Definition).First).ToHaveTextAsync(staged.Url.Authority);
        await Expect(page.GetByRole(AriaRole.Main)).ToContainTextAsync("The whole fleet: 17 machines in the cluster home");
        await Expect(page.GetByRole(AriaRole.Main)).ToContainTextAsync("Installations in the period: 48.");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Exceptions" })).ToContainTextAsync("it does not run");
        await Expect(page.GetByRole(AriaRole.Heading).Last).ToHaveTextAsync("Seal");
        foreach (var look in new[] { Look.NarrowPhone, Look.Dark })
        {
            await staged.TakePicture("report/paper", look, wholePage: true);
            await page.HasNoViolation();
            Assert.False(await staged.Tab.IsTooWide(), $"It is wider than the window ({look.Name}).");
        }

        await page.EmulateMediaAsync(new() { Media = Media.Print });
        await Expect(page.Locator("html")).ToHaveCSSAsync("color-scheme", "light");
        Assert.InRange(await Print(page, "A4", "report"), 2, 3);
        Assert.InRange(await Print(page, "Letter", "report"), 2, 3);
        await staged.Tab.VisitStill("/api/compliance?format=html&details=true");
        Assert.True(await Print(page, "A4", "details") > 3);
        Assert.Empty(staged.Tab.Complaints);
    }

    private static async Task<int> Print(IPage page, string paper, string name)
    {
        await page.EvaluateAsync("() => document.fonts.ready");
        var file = Path.Combine(Installation.Evidence, "report", $"{name}-{paper}.pdf");
        var pdf = await page.PdfAsync(new() { Format = paper, Path = file });
        return Regex.Count(Encoding.Latin1.GetString(pdf), @"/Type\s*/Page\b");
    }

    private static async Task Stage(StagedServer staged)
    {
        var buster = new OsRelease("debian", [], "10", "Debian GNU/Linux 10 (buster)");
        var wiki = new StagedGuest("wiki") { Differs = guest => guest with { Os = buster } };
        var assistant = new StagedGuest("homeassistant") { Differs = guest => guest with { Type = GuestType.Qemu, Os = null } };
        var stopped = new StagedGuest("minecraft") { Differs = guest => guest with { Status = GuestStatus.Stopped } };
        var immich = new StagedGuest("immich") { Differs = guest => guest with { OldCode = new(["cron", "ssh"], []) } };
        var ofHosts = Updates("pve-manager proxmox-kernel-6.17 qemu-server pve-container libpve-common-perl *libarchive13t64");
        await staged.Fleet.AddCluster(
            "home",
            new("pve1", new("caddy"), new("pihole"), new("nextcloud"), new("vaultwarden"), assistant) { Updates = ofHosts },
            new("pve2", immich, new("jellyfin"), new("postgres"), new("paperless"), new("grafana")) { Updates = ofHosts },
            new("pve3", new("wireguard"), new("uptime-kuma"), stopped, wiki) { Updates = ofHosts });

        // The clock stands still here. Another person installs in each week, so that weeks get rows of their own, as days would.
        foreach (var (week, name) in Weeks.Zip(["anna", "ben", "chloe", "dario"]))
        {
            var made = await staged.Admin.PostJson("/api/people", new { user_name = name, roles = new[] { new { role = "operator" } } });
            var person = await staged.Admin.With(null).SignIn(name, made.Is(201).Text("password"));
            await Play(staged, person, "dry-run", Updates(week));
            await Play(staged, person, "apply", Updates(week));
        }

        await Play(staged, staged.Admin, "dry-run", Updates("*libpng16-16t64 rsync nano"));
        await staged.Fleet.Send(
            "POST", "/api/packages/exceptions", """{"agent_id":"postgres","package_names":["postgresql-*"],"reason":"Upgrade in May"}""");
    }

    private static StagedUpdate[] Updates(string names) =>
        [.. names.Split(' ').Select(name => new StagedUpdate(name.TrimStart('*'), "3.5.1-1", "3.5.4-1~deb13u1", name[0] is '*'))];

    private static async Task Play(StagedServer staged, Caller person, string mode, StagedUpdate[] updates)
    {
        var batch = await person.PostJson("/api/patches", new { filter = "proxmox_type=='lxc'&&status=='running'", mode });
        await Waiting.Until(AnswerAndRead, answer => answer.Json.GetProperty("done").GetBoolean(), "the end of a batch");

        async Task<Answer> AnswerAndRead()
        {
            foreach (var host in Hosts.Select(name => staged.Fleet[name]))
            {
                while (!host.HasNoJob())
                {
                    await Finish(host, await host.TakeAnyPatch(mode), updates);
                }
            }

            return await person.Get(batch.Is(202).Header("Location")!);
        }
    }

    private static Task Finish(HostPeer host, PatchJob job, StagedUpdate[] updates)
    {
        string[] none = [];
        string[] numbers = ["CVE-2026-10231", "CVE-2026-10488"];
        var findings = new
        {
            mode = job.Mode is PatchMode.Apply ? "apply" : "dry-run",
            packages = updates.Select(
                update => new { update.Name, update.From, update.To, update.Security, cves = update.Security ? numbers : none }),
            kept_back = none,
            held = none,
            removed = none,
            failed = none,
            reboot_required = false,
            services_to_restart = none,
            sources_seen = none,
        };
        return host.Report(new(job.Id, JobOutcome.Succeeded, null)
        {
            ExitCode = 0,
            StandardOutput = JsonSerializer.Serialize(findings, JsonSerializerOptions.Web),
            StartedAt = DateTimeOffset.UtcNow,
            CompletedAt = DateTimeOffset.UtcNow,
        });
    }
}
