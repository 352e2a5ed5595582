using System.CommandLine;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Api.Tests.Alerts;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Ctl;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary><c>nannyctl</c> as a process on a terminal of 80 columns, against a server with a small fleet.</summary>
[NotQuick]
public sealed partial class CtlTerminalTests
{
    private const string Secret = "a-key-that-nobody-may-see";

    [Fact]
    [Long]
    public async Task All_listings_fit_and_notifications_compliance_and_typos_work()
    {
        await using var world = await Receivers.Start();
        await using var fleet = await Start(setsClock: false, postgres: null, Looking);
        fleet.Publish("openssl");
        fleet.AtWork = work => Task.FromResult(work.Name is not "shop");
        var pihole = Guest("pihole") with { NoSnapshot = "rootfs is on local, a storage of type dir without snapshots for it" };
        await fleet.AddCluster(2, pihole, Guest("shop", "web"), Guest("nextcloud", "web", "prod"));
        await fleet.Batch("dry-run");
        await fleet.Add("presets/homelab", "{}");
        await fleet.Put("protections/pihole", new { method = "snapshot" });

        await A_target_gets_its_secret_and_never_shows_it(fleet, world);
        await Typos_are_named(fleet);
        await Failures_lead_to_their_causes(fleet);
        await Compliance_is_told_and_saved(fleet);
        await Each_listing_fits(fleet);
    }

    private static async Task A_target_gets_its_secret_and_never_shows_it(SimulatedFleet fleet, Receivers world)
    {
        var said = await Run(fleet, 0, $"notification target set hook --kind webhook --address {world.Web} --secret-env KEY");
        said += await Run(fleet, 0, "notification target test hook");
        Assert.Single(world.Posts());
        said += await Run(fleet, 0, $"notification target set hook --address-file - <<<{world.Web}/{Secret}");
        said += await Run(fleet, 0, "notification target list -o json");
        said += await Run(fleet, 2, $"notification target set hook --secret-env {Secret}");
        said += await Run(fleet, 2, $"notification target set hook --secret {Secret}");
        said += await Run(fleet, 2, $"notification target set hook --url {world.Web}");
        said += await Run(fleet, 2, "notification target set hook --unset secret");
        Assert.DoesNotContain(Secret, said);
        world.Break();
        Assert.Contains("did not reach hook", await Run(fleet, 1, "notification target test hook"));
        world.Mend();
        Assert.Contains("errors go to hook, at once", await Run(fleet, 0, "notification rule set bad --severity error --target hook"));
        Assert.Contains("with grouped recoveries", await Run(fleet, 0, "notification rule set bad --group-recoveries"));
        Assert.DoesNotContain("grouped", await Run(fleet, 0, "notification rule set bad --group-recoveries false"));
        Assert.StartsWith("--target: ", await Run(fleet, 2, "notification rule set bad --target nowhere"));
    }

    private static async Task Typos_are_named(SimulatedFleet fleet)
    {
        Assert.Contains("Did you mean openssl?", await Run(fleet, 0, "hold opensls --on shop --until 7d"));
        Assert.Contains("Did you mean openssl?", await Run(fleet, 0, "check --tag web --skip opensls"));
        Assert.DoesNotContain("Warning", await Run(fleet, 0, "check --tag web --only openssl"));
        Assert.Contains("Did you mean pihole?", await Run(fleet, 1, "check pihloe"));
        Assert.Contains("Did you mean prod?", await Run(fleet, 1, "machines --tag prd"));
        Assert.Contains("Did you mean admin?", await Run(fleet, 0, "audit --who admni"));
        Assert.Contains("person admin", await Run(fleet, 0, "audit --who admin --limit 1 -o csv"));
        Assert.Matches("agent of pve. +│ end-job +│ (shop|nextcloud) ", await Run(fleet, 0, "audit --action end-job --limit 1"));
        Assert.StartsWith("--role: ", await Run(fleet, 2, "people add kim --role boss"));
    }

    private static async Task Failures_lead_to_their_causes(SimulatedFleet fleet)
    {
        Assert.Contains("nannyctl protection set pihole --method", await Run(fleet, 3, "install pihole shop nextcloud --yes"));
        var status = await Run(fleet, 0, "status");
        var cause = System.Text.RegularExpressions.Regex.Match(status, @"To see the cause: nannyctl (task \w{26})").Groups[1].Value;
        Assert.Matches("pihole|shop", await Run(fleet, 0, cause));
        Assert.Matches(@"Vulnerabilities are not checked on [\d,]+ machines: advisories are off\.", status);
        Assert.Contains("Vulnerabilities are not checked: advisories are off (shop).", await Run(fleet, 0, "machines shop"));
        Assert.Contains("storage of type dir", await Run(fleet, 0, "task --last --machine pihole"));
        var task = ShortId().Match(await Run(fleet, 0, "task --on shop --limit 1")).Value;
        Assert.Contains("shop", await Run(fleet, 0, $"task {task}"));

        await fleet.Until(() => fleet.Admin.Get("/api/alerts"), alerts => alerts.Body.Contains("patch-failed"), "an alert");
        var alert = ShortId().Match(await Run(fleet, 0, "alert")).Value;
        await Run(fleet, 0, $"alert mute {alert} --until 7d --reason known");
        await Run(fleet, 0, $"alert seen {alert}");

        var planned = ShortId().Match(await Run(fleet, 0, "install --tag web --at 2d --yes")).Value;
        await Run(fleet, 0, $"task {planned} --cancel");
        Assert.Equal(0, (await fleet.Admin.Get("/api/patches/batches/planned")).Json.GetArrayLength());
    }

    private static async Task Compliance_is_told_and_saved(SimulatedFleet fleet)
    {
        await fleet.Until(() => fleet.Admin.Get("/api/compliance"), report => report.Body.Contains("\"compliant\":3"), "the day's record");
        Assert.Contains("2 of 2 machines compliant", await Run(fleet, 0, "compliance --tag web"));
        Assert.Contains("not checked", await Run(fleet, 3, "compliance"));
        using var folder = new DataDirectory();
        var file = folder.PathOf("report.json");
        await Run(fleet, 0, $"compliance report {file}");
        await Run(fleet, 2, $"compliance report {file} --day never");
        Assert.NotNull(JsonNode.Parse(await File.ReadAllTextAsync(file))!["seal"]);
        await Run(fleet, 0, $"compliance report {file} --format html");
        Assert.Contains("<style>", await File.ReadAllTextAsync(file));
        Assert.DoesNotContain("rel=\"stylesheet\"", await File.ReadAllTextAsync(file));
    }

    // A listing is a command that takes --output and needs neither an argument nor an answer. It starts no work.
    private static async Task Each_listing_fits(SimulatedFleet fleet)
    {
        var listings = Listings(CommandLine.Build(), string.Empty)
            .Except([" check", " diagnose", " upgrade-check", " advisories download", " release-upgrade plan", " release-upgrade rehearse"])
            .Select(listing => listing switch // these need an argument or an option
            {
                " packages" => " packages openssl",
                " guest-settings show" => " guest-settings show --all",
                _ => listing,
            })
            .ToArray();
        Assert.True(listings.Length >= 20, string.Join(',', listings));
        foreach (var listing in listings)
        {
            var lines = (await Screen(fleet, null, listing)).Split('\n');
            Assert.True(lines.All(line => line.Length <= 80), $"{listing}:\n{string.Join('\n', lines)}");
            var titles = lines.SkipWhile(line => !line.StartsWith('╭')).Skip(1).FirstOrDefault() ?? string.Empty;
            Assert.False(titles.Contains('…') || titles.StartsWith("│ id ", StringComparison.Ordinal), $"{listing}: {titles}");
        }

        static IEnumerable<string> Listings(Command command, string path)
        {
            var options = command.Options.Select(option => option.Name).ToArray();
            var needsNothing = command.Arguments.All(argument => argument.Arity.MinimumNumberOfValues is 0);
            var below = command.Subcommands.SelectMany(one => Listings(one, $"{path} {one.Name}"));
            var isListing = command.Subcommands.Count is 0 && needsNothing && options.Contains("--output") && !options.Contains("--yes");
            return isListing ? [path] : below;
        }
    }

    private static async Task<string> Run(SimulatedFleet fleet, int code, string typed) =>
        (await Screen(fleet, code, typed)).Replace('\n', ' ');

    private static async Task<string> Screen(SimulatedFleet fleet, int? code, string typed)
    {
        using var config = new DataDirectory();
        var environment = new Dictionary<string, string>
        {
            ["NANNY_URL"] = $"{fleet.Url}",
            ["NANNY_TOKEN"] = fleet.Admin.Token!,
            ["XDG_CONFIG_HOME"] = config.Path,
            ["KEY"] = Secret,
            ["TERM"] = "dumb",
            ["SHELL"] = "/bin/bash",
        };
        await using var program = new RunningProgram(
            ["script", "--quiet", "--return", "--command", $"stty cols 80 rows 24; '{BuiltProgram.Of("Ctl")}' {typed}", "/dev/null"],
            environment);
        var exit = await program.Exit();
        Assert.True(code is null ? exit is 0 or 3 : exit == code, $"{typed} ended with {exit}:\n{program.Log}");
        return Escapes().Replace(program.Log, string.Empty);
    }

    [GeneratedRegex(@"\e\[[0-9;?]*[A-Za-z]|\e[=>]")]
    private static partial Regex Escapes();

    [GeneratedRegex(@"\b[0-9A-Z]{12,25}\b")]
    private static partial Regex ShortId();
}
