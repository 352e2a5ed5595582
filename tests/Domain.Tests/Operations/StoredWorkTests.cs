using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Operations;

/// <summary>Work as data format 3 has it is read as what it is, does what it did, and is stored again as what it is.</summary>
public sealed class StoredWorkTests
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public static TheoryData<WorkKind> Kinds => [.. Enum.GetValues<WorkKind>()];

    [Theory]
    [InlineData("""{"mode":"dry-run","exclusions":["mc"]}""", WorkKind.Check, "mc", "mc")]
    [InlineData("""{"mode":"dry-run","exclusions":[],"download":true}""", WorkKind.Download, "", "")]
    [InlineData("""{"mode":"dry-run","exclusions":[],"rehearse":true}""", WorkKind.Rehearsal, "", "")]
    [InlineData("""{"mode":"apply","exclusions":["*"]}""", WorkKind.Install, "*", "*")]
    [InlineData("""{"mode":"apply","exclusions":["*"],"services_only":true}""", WorkKind.ServiceRestart, "", "*")]
    [InlineData("""{"mode":"apply","exclusions":["mc","only::nginx"]}""", WorkKind.Install, "mc", "mc only::nginx")]
    [InlineData("""{"mode":"apply","exclusions":["mc","**"]}""", WorkKind.Install, "mc", "mc *")] // exploited fixes, none chosen
    [InlineData("""{"mode":"apply","exclusions":["**"],"source":"compose"}""", WorkKind.Install, "", "")]
    [InlineData("""{"mode":"apply","exclusions":["**"],"source":"release"}""", WorkKind.ReleaseUpgrade, "", "")]
    [InlineData("""{"mode":"dry-run","exclusions":["**"],"source":"release"}""", WorkKind.ReleasePlan, "", "")]
    [InlineData("""{"mode":"dry-run","exclusions":[],"source":"release","rehearse":true}""", WorkKind.ReleaseRehearsal, "", "")]
    public void An_order_is_read_as_what_it_is(string stored, WorkKind work, string exclusions, string ofJob)
    {
        var read = JsonSerializer.Deserialize<PatchOrder>(stored, Json)!;
        var again = JsonSerializer.Serialize(read, Json);
        Assert.DoesNotContain("**", again);
        Assert.DoesNotContain("only::", again);
        foreach (var order in (PatchOrder[])[read, JsonSerializer.Deserialize<PatchOrder>(again, Json)!])
        {
            var entry = order.At(Some.Id(1), Some.Cluster, new(Some.Pve1, new(100), "web", PlatformFamily.Debian), Some.Script, Some.Noon);
            Assert.Equal((work, work), (order.Work, entry.Operation.Work));
            Assert.Equal(exclusions, string.Join(' ', entry.Operation.Exclusions));
            Assert.Equal(ofJob, string.Join(' ', ((PatchJob)entry.Job).Exclusions));
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_task_keeps_its_kind_also_when_a_silo_of_the_release_before_has_stored_it_again(WorkKind work)
    {
        var task = Some.Operation() with
        {
            Follows = work is WorkKind.Probe ? Some.Id(2) : null,
            UpgradeCheck = work is WorkKind.UpgradeCheck ? new() : null,
            Work = work,
        };
        var stored = JsonSerializer.SerializeToNode(task, Json)!.AsObject();
        Assert.Equal(work, stored["work"].Deserialize<WorkKind>());

        stored.Remove("work");
        Assert.Equal(work, stored.Deserialize<OperationRecord>(Json)!.Work);
        Assert.NotEmpty(work.Words().Name);
    }

    [Fact]
    public void Work_of_a_later_release_is_refused_and_not_taken_for_a_check()
    {
        var stored = JsonSerializer.SerializeToNode(Some.Operation(), Json)!;
        stored["work"] = JsonValue.Create("firmware");
        Assert.Throws<JsonException>(() => stored.Deserialize<OperationRecord>(Json));
    }

    [Fact]
    public void A_batch_of_restarts_and_the_task_of_a_source_lose_their_disguises()
    {
        const string Stored = """{"order":{"mode":"dry-run","exclusions":[]},"restart":"New kernel"}""";
        Assert.Equal(WorkKind.Reboot, JsonSerializer.Deserialize<BatchState>(Stored, Json)!.Work);
        Assert.Equal(["mc"], JsonSerializer.Deserialize<Pins>("""{"versions":[],"excluded":["mc","**"]}""", Json)!.Excluded);
    }

    [Fact]
    public void A_rolling_update_that_empties_hosts_has_no_window_and_no_exclusion()
    {
        const string Stored = """
            {"mode":"apply","reboot":"never","window_end":"1970-01-01T00:00:00+00:00","exclusions":["**"],
             "limits":{"reboot_seconds":2147483647},"by_hand":true}
            """;
        var order = JsonSerializer.Deserialize<CampaignOrder>(Stored, Json)!;
        Assert.True(order is { ByHand: true, WindowEnd: null, Exclusions: [], ExploitedOnly: false, Limits.RebootSeconds: 1800 });
    }

    [Fact]
    public void A_rolling_update_that_names_a_package_installs_only_that()
    {
        const string Stored = """{"mode":"apply","reboot":"never","requested_by":"admin","exclusions":["mc","only::openssl"]}""";
        var campaign = JsonSerializer.Deserialize<CampaignOrder>(Stored, Json)!;

        var ofNode = new PatchOrder(campaign, campaign.Mode, campaign.Exclusions, campaign.RequestedBy);

        Assert.Equal(["mc", "only::openssl"], JobExclusions.Of(ofNode));
    }

    [Fact]
    public void A_limit_is_kept_by_a_process_that_knows_only_the_released_fields()
    {
        var wire = new JsonSerializerOptions(Json)
        {
            TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { StoredWork.WriteLimit } },
        };
        var order = new PatchOrder(PatchMode.Apply, ["mc"], "admin") { Only = ["nginx"] };
        var route = new PatchRoute(Some.Pve1, new(100), "web", PlatformFamily.Debian);
        var task = order.At(Some.Id(1), Some.Cluster, route, Some.Script, Some.Noon).Operation;

        Assert.True(ThroughOlder(order) is { Exclusions: ["mc"], Only: ["nginx"] });
        Assert.True(ThroughOlder(task) is { Exclusions: ["mc"], Only: ["nginx"] });

        T ThroughOlder<T>(T work)
        {
            var sent = JsonSerializer.SerializeToNode(work, wire)!.AsObject();
            Assert.True(sent.Remove("only"));
            return sent.Deserialize<T>(wire)!;
        }
    }
}
