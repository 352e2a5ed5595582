using System.Text.Json.Nodes;

namespace NannyOrleans.Chaos.Tests;

/// <summary>A run without faults proves something only if its judges find the faults that are there.</summary>
[Long]
public sealed class JudgeTests
{
    private const string Snapshot = "10 11 900 snapshot nanny-A";
    private const string Good = "12 13 900 install shop 1.1 good";
    private const string Bad = "12 13 900 install shop 1.1 bad";
    private const string Undone = "14 15 900 rollback nanny-A";

    [Theory]
    [InlineData("succeeded", null, 0, 0, Snapshot, Good, Good)] // the same line, saved before a rollback
    [InlineData("failed", "rolled-back", 0, 0, Snapshot, Bad, Undone)]
    [InlineData("failed", "too-late", 0, 0)]
    [InlineData("succeeded", null, 1, 0, Snapshot)] // nothing was installed
    [InlineData("succeeded", null, 1, 0, Snapshot, Bad)]
    [InlineData("succeeded", null, 1, 0, Snapshot, Good, Undone)]
    [InlineData("succeeded", null, 2, 0, Good)] // without a snapshot
    [InlineData("failed", "too-late", 1, 0, Snapshot, Good)]
    [InlineData("failed", "rolled-back", 1, 0, Snapshot, Bad)]
    [InlineData("failed", "too-late", 1, 0, "10 11 900 snapshot nanny-B")] // of an unknown operation
    [InlineData("succeeded", null, 1, 1, Snapshot, Good, "14 15 900 install shop 1.2 good")]
    [InlineData("failed", "rolled-back", 0, 1, Snapshot, Bad, Undone, "16 17 900 rollback nanny-A")]
    public void An_installation_is_judged_by_what_happened_to_its_guest(
        string status, string? code, int untrue, int doubled, params string[] lines)
    {
        var operation = JsonNode.Parse($$"""
            {"id":"A","vmid":900,"mode":"apply","status":"{{status}}","failure":{"code":"{{code}}"},
             "findings":{"packages":[{"name":"shop","to":"1.1"}]} }
            """)!;

        var judge = new ShopJudge(new(lines), [operation]);

        Assert.Equal((untrue, doubled), (judge.Untrue().Count(), judge.Doubled().Count()));
    }

    [Theory]
    [InlineData("14 16 901 snapshot nanny-B", 2)] // during the rollback of 900
    [InlineData("16 17 901 snapshot nanny-B", 1)]
    [InlineData("14 16 903 snapshot nanny-B", 1)] // of another group
    public void A_member_is_unavailable_until_its_rollback_has_ended(string other, int atOnce)
    {
        var judge = new ShopJudge(new([Snapshot, Bad, Undone, other]), []);

        Assert.Equal(atOnce, judge.Unavailable(Shops.Groups[0]).Max());
    }

    [Fact]
    public void A_snapshot_from_before_the_last_good_update_is_left_over()
    {
        var trace = new ShopTrace(["1 2 903 snapshot nanny-A", "3 4 903 snapshot nanny-B", "5 6 903 install shop 1.1 good"]);
        var left = new Leftovers();

        left.Add("903", ["lock: rollback", "[nanny-A]", "[nanny-B]"], isRunning: false, trace.KeptOnPurpose(Shops.Groups, []).ToHashSet());

        Assert.Equal(["903 nanny-A", "903 lock: rollback", "903"], left.Snapshots.Concat(left.Locks).Concat(left.Stopped));
    }

    [Fact]
    public void With_keep_days_0_only_a_bad_update_after_the_last_good_one_keeps_its_snapshot()
    {
        var trace = new ShopTrace(
        [
            "1 2 901 snapshot nanny-A", "3 4 901 install shop 1.1 bad",
            "5 6 901 snapshot nanny-B", "7 8 901 install shop 1.2 good",
            "9 10 901 snapshot nanny-C", "11 12 901 install shop 1.3 bad",
            "13 14 901 snapshot nanny-D",
        ]);

        Assert.Equal(["nanny-C"], trace.KeptOnPurpose(Shops.Groups, []));
    }

    [Fact]
    public void Only_the_run_with_the_last_good_update_keeps_its_first_snapshot()
    {
        var trace = new ShopTrace(
        [
            "1 2 903 snapshot nanny-A", "3 4 903 install shop 1.1 good",
            "5 6 903 snapshot nanny-B", "7 8 903 install shop 1.2 good",
            "9 10 903 snapshot nanny-C", "11 12 903 install application:till 1.3 good",
        ]);

        var judge = new ShopJudge(trace, [Of("A", "first"), Of("B", "second"), Of("C", "second")]);

        Assert.Equal(["nanny-B"], judge.FirstOfLastGoodRun(Shops.Groups));

        static JsonNode Of(string id, string run) => new JsonObject { ["id"] = id, ["mode"] = "apply", ["batch"] = run };
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_cancelled_update_keeps_its_snapshot_only_if_it_has_installed_something(bool hasInstalled)
    {
        var operation = JsonNode.Parse("""{"id":"A","vmid":900,"mode":"apply","status":"cancelled","cancel_requested":true}""")!;
        var trace = new ShopTrace(hasInstalled ? [Snapshot, Good] : [Snapshot]);
        var judge = new ShopJudge(trace, [operation]);

        Assert.Equal(hasInstalled, trace.KeptOnPurpose(Shops.Groups, judge.CutOff()).Any());
        Assert.Equal(hasInstalled, judge.Untrue().Any()); // its record names no package
    }

    [Theory]
    [InlineData("first", "shop 1.4", 0)]
    [InlineData("second", "shop 1.4", 1)]
    [InlineData("second", "shop 1.8", 0)]
    public void A_repeat_must_have_the_id_of_its_first_message(string id, string subject, int doubled)
    {
        Assert.Equal(doubled, DeliveryJudge.Doubled([Message("first", "shop 1.4"), Message(id, subject)]).Count());

        static Received Message(string id, string subject) =>
            new(JsonNode.Parse($$"""{"id":"{{id}}","alerts":[{"key":"undone","subjects":["{{subject}}"]}]}""")!, HasReceipt: true);
    }

    [Fact]
    public void A_bad_update_must_arrive_though_the_server_lists_no_alert()
    {
        Assert.Equal(["the rollback of packages of 900"], DeliveryJudge.Undelivered([], [], new([Snapshot, Bad, Undone]), []));
    }
}
