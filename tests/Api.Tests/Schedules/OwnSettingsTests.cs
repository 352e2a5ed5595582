using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Config;
using NannyOrleans.Contracts.Config;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Settings;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>Older files, early answers and a later setup change no more than the owner has asked for. No offer is accepted here.</summary>
[NotQuick]
public sealed class OwnSettingsTests(OwnFleet own) : IClassFixture<OwnFleet>, IAsyncLifetime
{
    private readonly SimulatedFleet fleet = own.Fleet;

    public async ValueTask InitializeAsync() => await Apply("version: 4");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task A_schedule_that_pruning_keeps_also_keeps_its_protection_and_notifications()
    {
        await fleet.AddCluster(1, Guest("web", "web"));
        await Apply("""
            targets: [{name: chat, kind: webhook, url: "https://chat.invalid/hook"}]
            rules: [{name: problems, targets: [chat]}]
            """);
        await fleet.Add("presets/recommended", "{}");
        string[] before = [await Export("protections"), await Export("rules"), await Export("targets")];

        var plan = await Apply("{version: 2, schedules: [{name: web, action: patch-guests, when: Sunday 03:00, tags: [web]}]}");

        Assert.Equal(before, (string[])[await Export("protections"), await Export("rules"), await Export("targets")]);
        Assert.Contains(plan.Warnings, warning => warning.Message.Contains("security is kept, so these rules", StringComparison.Ordinal));
    }

    [Fact]
    public async Task One_line_of_an_older_file_changes_one_setting_and_a_deleted_line_is_answered_with_the_one_to_add()
    {
        const string Older = """
            version: 2
            schedules:
              - {name: guests, action: patch-guests, when: Sunday 03:00, options: {restart_services: true}}
              - {name: hosts, action: campaign, when: first Saturday 03:00, approval_hours: 18, options: {LINE}}
            protections: [{scope: default, method: snapshot-or-backup}]
            """;
        await fleet.AddCluster(1, Guest("printer"));
        await Apply("update_policies: [{machine: printer, policy: ignored}]");
        await fleet.Add("presets/recommended", "{}");
        var unedited = await Apply(Older.Replace("LINE", "", StringComparison.Ordinal));

        var edited = await Apply(Older.Replace("LINE", "remove_old_kernels: false", StringComparison.Ordinal));

        Assert.Contains("add 'remove_old_kernels: false'", string.Concat(unedited.Warnings), StringComparison.Ordinal);
        Assert.Equal("options.remove_old_kernels", Assert.Single(Assert.Single(edited.Changes).Fields).Field);
    }

    [Fact]
    public async Task A_no_is_stored_before_anything_is_on_offer()
    {
        await fleet.Ctl("coverage", "decline", "remove_bad_kernels");

        await Apply("schedules: [{name: hosts, action: campaign, when: first Saturday 03:00}]");

        var offers = Read<CoverageView>((await fleet.Admin.Get("/api/coverage")).Is(200)).Offers;
        Assert.True(offers.Single(offer => offer.Name is OfferNames.BadKernels).IsDeclined);
    }

    [Fact]
    public async Task Later_reboots_take_the_selection_of_the_weekly_schedule_and_the_setup_names_the_open_offers()
    {
        await fleet.AddCluster(1, Guest("shop", "web"), Guest("db"));
        await Apply("""
            schedules: [{name: guests, action: patch-guests, when: Sunday 03:00, tags: [web]}]
            protections: [{scope: default, method: snapshot}]
            """);

        var said = (await fleet.Admin.PostJson("/api/presets/recommended", JsonNode.Parse("""{"reboot_guests":true}""")!)).Is(200).Body;

        var reboots = JsonNode.Parse(await Export("schedules"))!.AsArray().Single(schedule => $"{schedule!["name"]}" is "restarts")!;
        Assert.Contains("web", $"{reboots["tags"]}{reboots["filter"]}", StringComparison.Ordinal);
        Assert.Matches("nannyctl coverage: Revert bad updates.*security updates every night", said);
    }

    private async Task<string> Export(string section) =>
        JsonNode.Parse((await fleet.Admin.Get("/api/config?version=4")).Is(200).Body)!["document"]![section]!.ToJsonString();

    private async Task<ConfigPlan> Apply(string yaml)
    {
        var request = OwnCluster.Request(yaml);
        request["prune"] = true;
        return Read<ConfigPlan>((await fleet.Admin.PostJson("/api/config/apply", request)).Is(200));
    }
}
