using System.Text.Json;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.Schedules;

// Release upgrades and rehearsals through POST /api/patches. They share the server of the table.
public sealed partial class WaysAndRulesTests
{
    [Fact]
    public async Task A_rehearsal_is_the_plan_of_an_upgrade_whose_protection_no_request_lowers()
    {
        await fleet.AddCluster(1, Guest("old"));
        var ask = new { agent_id = "old", mode = "dry-run", source = "release", rehearse = true };
        (await own.Viewer.PostJson("/api/patches", ask)).Is(403);
        var rehearsal = await Ended(ask);
        Assert.Equal("13", rehearsal.Json.GetProperty("release").GetProperty("to").GetString());
        Assert.Equal(40, rehearsal.Json.GetProperty("rehearsal").GetProperty("seconds").GetInt32());
        Assert.Contains("of the next release with a rehearsal on a copy", (await fleet.Admin.Get("/api/audit?limit=1000")).Body);

        var plan = rehearsal.Text("operation_id");
        var asPackages = await fleet.Admin.PostJson("/api/patches", new { agent_id = "old", mode = "apply", source = "packages", plan });
        Assert.Equal("plan-of-another-source", asPackages.Is(409).Text("code"));

        var lowered = new { method = "none", need = "if-possible", keep_days = 0 };
        Assert.Equal("succeeded", (await Ended(new { agent_id = "old", mode = "apply", plan, protection = lowered })).Text("status"));
        var job = Assert.IsType<PatchGuest>(Assert.Single(fleet.Done, work => work.Name is "old").Job);
        Assert.Equal(("release-update.sh", false, true, 14400), (job.Script.Name, job.Rehearse, job.HasStages, job.TimeoutSeconds));
        var policy = job.Protection!.Policy;
        Assert.Equal((ProtectionMethod.SnapshotOrBackup, true, 14), (policy.Method, policy.IsRequired(), policy.KeepDays));
    }

    [Fact]
    public async Task A_batch_that_starts_later_says_at_once_which_machines_it_is_not_for()
    {
        var ubuntu = Guest("mixed-ubuntu", "mixed") with { Os = new("ubuntu", ["debian"], "20.04", "Ubuntu 20.04") };
        await fleet.AddCluster(1, Guest("mixed-debian", "mixed"), ubuntu);
        var ask = new { filter = "tags=='mixed'", mode = "apply", source = "release", start_at = "7d" };
        var targets = (await fleet.Admin.PostJson("/api/patches", ask)).Is(202).Json.GetProperty("targets").EnumerateArray().ToArray();

        Assert.Equal(["refused", "waiting"], targets.Select(target => target.GetProperty("status").GetString()).Order());
        var refusal = targets.Single(target => target.GetProperty("status").GetString() is "refused").GetProperty("refusal");
        Assert.Matches("Ubuntu 20.04, whose updates ended on 2025-.* does not upgrade", refusal.GetProperty("message").GetString());
    }

    private async Task<Answer> Ended(object ask)
    {
        var started = (await fleet.Admin.PostLikeCurl("/api/patches", JsonSerializer.Serialize(ask))).Is(202);
        await Follow(started);
        return await fleet.Admin.Get(started.Header("Location")!);
    }
}
