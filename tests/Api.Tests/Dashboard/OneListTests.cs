using System.Text.Json;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.Dashboard;

/// <summary>What one press installs, on one machine and on several.</summary>
public sealed class OneListTests
{
    private static readonly ClusterId Home = ClusterId.Parse("c0123456789abcdef");
    private static readonly DateTimeOffset Noon = new(2026, 11, 23, 12, 0, 0, TimeSpan.Zero);
    private static readonly GuestRow Shop = Guest("shop", 100);
    private static readonly GuestRow Wiki = Guest("wiki", 101);
    private static readonly InstallChoice All = new([], SecurityOnly: false);
    private static readonly ApplicationRow Image = new(Shop.Id, "shop", Home, "compose", "compose:shop/web", ApplicationState.Newer);
    private static readonly ApplicationRow Helper = Image with { Source = "application", Name = "application:pihole" };

    private static readonly JsonSerializerOptions Json =
        new(JsonSerializerDefaults.Web) { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    [Fact]
    public void One_choice_has_the_sources_of_what_is_selected_and_no_other()
    {
        var selection = new UpdateSelection();
        selection.Take([Package(Shop, "curl"), Package(Shop, "vim")], [], [], [Image, Helper]);
        Assert.Equal(["packages", "compose", "application"], selection.Choice.Sources);
        Assert.True(selection is { Count: 4, Choice.IsPlain: true });

        selection.Select("vim", isSelected: false);
        selection.Select(Helper.Name, isSelected: false);
        Assert.True(selection.Choice is { Sources: ["packages", "compose"], Exclusions: ["vim"] });

        selection.Select("curl", isSelected: false);
        Assert.True(selection.Choice is { Source: "compose", Sources: null, Exclusions: [] });

        selection.SelectSecurity();
        Assert.True(selection is { Count: 1, Choice: { Source: null, Sources: null, SecurityOnly: true } });
    }

    [Fact]
    public void A_command_without_a_known_newer_version_runs_only_when_it_is_selected()
    {
        var unknown = Helper with { Name = "application:other", State = ApplicationState.Unknown };
        var selection = new UpdateSelection();
        selection.Take([], [], [], [Helper, unknown]);
        Assert.Equal([unknown.Name], selection.Choice.Exclusions);
        selection.Select(unknown.Name, isSelected: true);
        Assert.True(selection is { Count: 2, Choice.Exclusions: [] });
    }

    [Theory]
    [InlineData(ApplicationRow.AllowCommands, null, false)]
    [InlineData(ApplicationRow.UpdateCommands, null, false)]
    [InlineData(ApplicationRow.AskForges, null, true)]
    [InlineData(ApplicationRow.AskForges, ProtectionMethod.None, false)]
    public void An_application_that_would_be_refused_can_not_be_selected(string need, ProtectionMethod? method, bool canRun)
    {
        ApplicationRow[] items = [Image, Helper with { Needs = [need] }];
        var needs = HelperNeeds.Of(Shop, items, new ProtectionView(Shop.Id, "shop", new(), new() { Method = method }));
        var selection = new UpdateSelection();
        selection.Take([], [], [], items, needs.CanRun);
        Assert.Equal((false, canRun, true), (needs.IsEmpty, selection.IsFree(Helper.Name), selection.IsFree(Image.Name)));
    }

    [Fact]
    public async Task Of_several_machines_only_those_count_that_would_get_something()
    {
        var fleet = await FleetUpdates.Read(Client(total: 2), FleetUpdates.Candidates);
        Assert.Equal("1 machine", fleet.CountWords(All));
        var body = fleet.Body(All);
        Assert.Equal([Shop.Id], Assert.IsType<string[]>(body["agent_ids"]));
        Assert.Equal("compose", body["source"]);
        Assert.True(fleet.HasNothing(All with { SecurityOnly = true }));
    }

    [Fact]
    public async Task Machines_that_are_too_many_to_list_get_no_helper_script()
    {
        var fleet = await FleetUpdates.Read(Client(total: 101), FleetUpdates.Candidates);
        Assert.Equal("up to 101 machines", fleet.CountWords(All));
        Assert.Equal(["packages", "compose", "podman"], Assert.IsType<string[]>(fleet.Body(All)["sources"]));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_guest_of_a_host_that_only_watches_is_offered_nothing(bool watchOnly, bool isOffered)
    {
        var guest = Shop with { UpdateStatus = "pending", WatchOnly = watchOnly };
        Assert.Equal((isOffered, isOffered), (AgentRows.TakesUpdates(guest), AgentFilter.Parse(FleetUpdates.Candidates).Test!(guest)));
    }

    // The only update of wiki is held. Shop has a newer image, and a helper script that may not run.
    private static SaidClient Client(int total) => new(path => path.Split('?')[0] switch
    {
        "/api/agents" => Answer(new[] { Shop, Wiki }, total),
        "/api/updates" => Answer(new[] { Package(Wiki, "curl") }, 1),
        "/api/applications" => Answer(new[] { Image, Helper with { Needs = [ApplicationRow.AllowCommands] } }, 2),
        "/api/packages/exceptions" => Answer(new[] { new HoldView("1", Wiki.Id, ["cu*"], null, null, false, "ann", Noon) }, 1),
        _ => new(200, "[]"u8.ToArray()),
    });

    private static ApiAnswer Answer<T>(T[] rows, int total) => new(200, JsonSerializer.SerializeToUtf8Bytes(rows, Json), total);

    private static PendingUpdate Package(GuestRow guest, string name) =>
        new(guest.Id, guest.Name, Home, name, "1", "2", Security: name is "curl", null, null, Noon, Noon);

    private static GuestRow Guest(string name, int vmid) => new()
    {
        Id = $"{Home}-lxc-{vmid}",
        Name = name,
        OsType = "linux",
        ProxmoxRole = "guest",
        ProxmoxVmid = $"{vmid}",
        ProxmoxType = "lxc",
        Status = "running",
        Template = false,
    };
}
