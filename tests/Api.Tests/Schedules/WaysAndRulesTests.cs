using System.Collections.Concurrent;
using System.Text.Json;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>
/// The server of <see cref="WaysAndRulesTests"/>. Each installation takes a moment, and fails on guests of the tag "fails".
/// </summary>
public sealed class RulesFleet : IAsyncLifetime
{
    internal SimulatedFleet Fleet { get; private set; } = null!;

    internal Caller Viewer { get; private set; } = null!;

    /// <summary>All installations that have begun.</summary>
    internal ConcurrentQueue<Work> Begun { get; } = [];

    public async ValueTask InitializeAsync()
    {
        Fleet = await SimulatedFleet.Start(setsClock: false);
        Fleet.Capabilities = [Capability.Protection, Capability.Applications, Capability.ReleaseUpgrades, Capability.Rehearsals];
        Fleet.Publish("openssl");
        Fleet.Publish("zlib");
        Fleet.AtWork = async work =>
        {
            Begun.Enqueue(work);
            await Task.Delay(TimeSpan.FromSeconds(1.5));
            return !work.Tags.Contains("fails");
        };
        var viewer = await Fleet.Add("people", """{"user_name":"viewer","roles":[{"role":"viewer"}]}""");
        Viewer = await Fleet.Admin.With(null).SignIn("viewer", viewer.Text("password"));
    }

    public ValueTask DisposeAsync() => Fleet.DisposeAsync();
}

/// <summary>
/// Every way to ask for an update meets every rule. Each cell has a host of its own with two guests, and asks to update both. A new way
/// is a column and a case in <see cref="Ask"/>; a new rule is a row and a case in <see cref="Set"/> and <see cref="WasObeyed"/>.
/// </summary>
[NotQuick]
public sealed partial class WaysAndRulesTests(RulesFleet own) : IClassFixture<RulesFleet>
{
    private const bool Yes = true;
    private const bool No = false;

    private static readonly string[] Ways = ["one-by-one", "batch", "dashboard", "nannyctl", "schedule", "campaign", "release"];

    private readonly SimulatedFleet fleet = own.Fleet;

    [Theory]
    [InlineData("hold", Yes, Yes, Yes, Yes, Yes, Yes, Yes)]
    [InlineData("limit", Yes, Yes, Yes, Yes, Yes, Yes, Yes)]
    [InlineData("order", Yes, Yes, Yes, Yes, Yes, Yes, Yes)]
    [InlineData("stop", No, Yes, Yes, Yes, Yes, Yes, Yes)] // failures are counted within one request
    [InlineData("protection", Yes, Yes, Yes, Yes, Yes, Yes, Yes)]
    [InlineData("freeze", No, No, No, No, Yes, No, No)] // a person may update during a freeze
    [InlineData("role", Yes, Yes, Yes, Yes, Yes, Yes, Yes)]
    public async Task A_rule_holds_for_these_ways(string rule, params bool[] holds)
    {
        var obeyed = await Task.WhenAll(Ways.Select(way => Try(rule, way)));

        Assert.Equal(Ways.Zip(holds), Ways.Zip(obeyed));
        Assert.Equal(Ways.Length, holds.Length);
    }

    private async Task<bool> Try(string rule, string way)
    {
        var name = $"{rule}-{way}";
        string[] tags = rule is "stop" ? [name, "fails"] : [name];
        var cell = new Cell(name, await fleet.AddCluster(1, Guest($"{name}-a", tags), Guest($"{name}-b", tags)));
        await Set(rule, cell);
        await Ask(way, cell, rule is "role" ? own.Viewer : fleet.Admin);
        return WasObeyed(rule, cell);
    }

    private async Task Set(string rule, Cell cell)
    {
        var group = $$"""
            "name":"{{cell.Name}}","tags":["{{cell.Name}}"]
            """;
        switch (rule)
        {
            case "hold":
                await fleet.Add("packages/exceptions", $$"""{"agent_id":"{{cell.First}}","package_names":["openssl"]}""");
                break;
            case "limit":
                await fleet.Add("groups", $$"""{{{group}},"max_unavailable":1}""");
                break;
            case "order":
                await fleet.Add("groups", $$"""{"name":"{{cell.First}}","filter":"name=='{{cell.First}}'"}""");
                await fleet.Add("groups", $$"""{"name":"{{cell.Second}}","filter":"name=='{{cell.Second}}'","after":["{{cell.First}}"]}""");
                break;
            case "stop":
                await fleet.Add("groups", $$"""{{{group}},"max_unavailable":1,"stop_after_failures":1}""");
                break;
            case "protection":
                await fleet.Put($"protections/{cell.First}", new { method = "snapshot" });
                break;
            case "freeze":
                await fleet.Add("freezes", $$"""{"name":"{{cell.Name}}","until":"2999-01-01","clusters":["{{cell.Cluster}}"]}""");
                break;
        }
    }

    private bool WasObeyed(string rule, Cell cell)
    {
        var begun = own.Begun.Where(work => work.Tags.Contains(cell.Name)).ToArray();
        if (rule is "freeze" or "role")
        {
            return begun is [];
        }

        if (rule is "stop")
        {
            return begun.Length is 1;
        }

        var first = Assert.Single(fleet.Done, work => work.Name == cell.First);
        var second = Assert.Single(fleet.Done, work => work.Name == cell.Second);
        return rule switch
        {
            "hold" when first.Job is PatchJob { IsOfRelease: true } upgrade =>
                upgrade.Exclusions is ["openssl"] && second.Job is PatchJob { Exclusions: [] },
            "hold" => !first.Installed.ContainsKey("openssl") && second.Installed.ContainsKey("openssl"),
            "limit" => first.Ended <= second.Began || second.Ended <= first.Began,
            "order" => first.Ended <= second.Began,
            "protection" => first.Job.Protection?.Policy.Method is ProtectionMethod.Snapshot,
            _ => throw new ArgumentOutOfRangeException(nameof(rule)),
        };
    }

    // Returns when the work has ended or was refused.
    private async Task Ask(string way, Cell cell, Caller caller)
    {
        string[] both = [cell.First, cell.Second];
        switch (way)
        {
            case "one-by-one":
                var first = await caller.PostJson("/api/patches", new { agent_id = cell.First, mode = "apply" });
                var second = await caller.PostJson("/api/patches", new { agent_id = cell.Second, mode = "apply" });
                await Follow(first);
                await Follow(second);
                break;
            case "batch":
                await Follow(await caller.PostJson("/api/patches", new { filter = $"tags=='{cell.Name}'", mode = "apply" }));
                break;
            case "release":
                await Follow(await caller.PostJson("/api/patches", new { agent_ids = both, mode = "apply", source = "release" }));
                break;
            case "dashboard":
                await Follow(await caller.PostJson("/api/patches", new InstallChoice([], SecurityOnly: false).Body("agent_ids", both)));
                break;
            case "nannyctl":
                await fleet.Ctl(caller, ["patch", .. both, "--yes"]);
                break;
            case "schedule":
                await RunSchedule(cell, caller);
                break;
            case "campaign":
                var order = new { mode = "apply", guests = "all", reboot = "never", limits = new { settle_seconds = 0 } };
                await Follow(await caller.PostJson($"/api/clusters/{cell.Cluster}/campaigns", order));
                break;
        }
    }

    private async Task RunSchedule(Cell cell, Caller caller)
    {
        var schedule = new { name = cell.Name, action = "patch-guests", clusters = new[] { cell.Cluster.Value }, when = "0 0 29 2 *" };
        var saved = await caller.PostJson("/api/schedules", schedule);
        if (saved.Status is not 403)
        {
            saved.Is(201);
            await fleet.RunNow(cell.Name);
        }
    }

    private async Task Follow(Answer started)
    {
        if (started.Status is not 403)
        {
            var address = started.Is(202).Header("Location")!;
            await fleet.Until(() => fleet.Admin.Get(address), answer => HasEnded(answer.Is(200).Json), $"{address} to end");
        }
    }

    private static bool HasEnded(JsonElement work)
    {
        if (work.TryGetProperty("done", out var done))
        {
            return done.GetBoolean();
        }

        return work.GetProperty("status").GetString() is "succeeded" or "failed" or "completed" or "halted";
    }

    private sealed record Cell(string Name, ClusterId Cluster)
    {
        public string First => $"{Name}-a";

        public string Second => $"{Name}-b";
    }
}
