using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using static NannyOrleans.Tests.Support.Waiting;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>Two nights of good and bad updates in containers with systemd. The table of their ends is the test's output.</summary>
public sealed class UpdateTableTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int First = 500;
    private const int AtOnce = 8;

    // NANNY_TABLE_ROWS picks rows by a regular expression.
    private static readonly TableUpdate[] All =
    [
        .. UpdateTable.Harmless.Concat(UpdateTable.Harmful)
            .Where(update => Regex.IsMatch(update.Name, Environment.GetEnvironmentVariable("NANNY_TABLE_ROWS") ?? string.Empty)),
    ];

    private readonly ProtectionLab lab = new() { WithSystemd = [.. Enumerable.Range(First, All.Length)] };

    public ValueTask InitializeAsync() => lab.InitializeAsync();

    public ValueTask DisposeAsync() => lab.DisposeAsync();

    [Fact]
    [Long]
    public async Task No_good_update_is_rolled_back_and_no_bad_one_passes_or_loses_its_snapshot_in_the_next_night()
    {
        Cluster.NeedContainers();
        await lab.Server.ChangeProtection("""{"settle_seconds":null,"tries":4,"look_again_seconds":25}""");
        var rows = new string[All.Length];
        var faults = new ConcurrentQueue<string>();
        await Parallel.ForAsync(0, All.Length, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (at, _) =>
        {
            var kind = UpdateTable.Harmless.Contains(All[at]) ? "good" : "bad";
            try
            {
                rows[at] = $"| {All[at].Name} | {kind} | {await TwoNights(All[at], First + at)} |";
            }
            catch (Exception failure)
            {
                faults.Enqueue($"{All[at].Name}: {failure.Message}");
            }
        });

        string[] table = ["| update | it is | first night | second night |", "|---|---|---|---|", .. rows.OfType<string>()];
        await File.WriteAllLinesAsync($"{BuiltProgram.Repository}/artifacts/update-table.md", table);
        output.WriteLine(string.Join('\n', table));
        Assert.True(faults.IsEmpty, string.Join("\n\n", faults));
    }

    private async Task<string> TwoNights(TableUpdate update, int vmid)
    {
        await lab.Lab.Verb("conf", $"{vmid}", "rootfs", $"thin:vm-{vmid}-disk-0,size=4G");
        await lab.Pct("start", $"{vmid}");
        await Inside(vmid, "await test -d /run/systemd/system; await sh -c 'systemctl is-system-running | grep -qE \"running|degraded\"'");
        await Inside(vmid, update.Script);
        if (update.Protection is { } protection)
        {
            await lab.Put($"{vmid}", protection);
        }

        var id = await lab.Start(vmid);
        var first = await Until(() => lab.Server.Get($"/api/patches/{id}"), one => one["completed_at"] is not null, "its update");
        var end = await EndOf(first, vmid);
        Assert.True(update.Ends.HasFlag(end), $"{end}: {first["failure"]} {first["warnings"]} {await Aftercare(vmid)}");
        Assert.Contains(update.Symptom, $"{first["failure"]?["message"]}", StringComparison.Ordinal);
        Assert.NotEmpty(first["evidence"]!["snapshot"]!["name"]!.ToString());
        var second = await SecondNight(update, vmid, end, first);
        await lab.Pct("stop", $"{vmid}");
        return $"{end} | {second}";
    }

    private async Task<UpdateEnd> EndOf(JsonNode update, int vmid)
    {
        switch ((string?)update["failure"]?["code"])
        {
            case "rolled-back":
                Assert.Equal("[]", update["evidence"]!["still_failing"]!.ToJsonString());
                return UpdateEnd.RolledBack;
            case "reverted":
                Assert.Equal(0, lab.Tasks("vzrollback", vmid));
                return UpdateEnd.Reverted;
            case "probe-failed":
                return UpdateEnd.Reported;
            case null:
                Assert.NotEmpty(update["packages"]!.AsArray());
                await Until(
                    () => lab.Server.Get($"/api/agents/{vmid}"), row => $"{row["update_operation"]}" == $"{update["operation_id"]}", "its ledger");
                var care = await Until(() => Aftercare(vmid), known => $"{known["state"]}" is not "watched", "its second look");
                return $"{care["state"]}" is "worse" ? UpdateEnd.ReportedLater : UpdateEnd.Good;
            default:
                throw new InvalidOperationException($"The update has failed by itself: {update["failure"]}");
        }
    }

    // A schedule brings one more package, which harms nothing.
    private async Task<string> SecondNight(TableUpdate update, int vmid, UpdateEnd end, JsonNode first)
    {
        var healthy = $"{first["evidence"]!["snapshot"]!["name"]}";
        if (end is UpdateEnd.Good or UpdateEnd.RolledBack or UpdateEnd.Reverted)
        {
            await Inside(vmid, "update extra :");

            // After a rollback, the last inventory can still show it as stopped.
            await Until(() => lab.Server.Get($"/api/agents/{vmid}"), row => $"{row["status"]}" is "running", "the guest to run");
            var second = await Scheduled(vmid);
            Assert.True(second["operation_id"] is not null, $"The second night started no update: {second}");
            var ended = await lab.Ends(Task.FromResult($"{second["operation_id"]}"), null);
            Assert.Equal(["extra"], ended["packages"]!.AsArray().Select(package => $"{package!["name"]}"));
            await Inside(vmid, update.Works);
            return end is UpdateEnd.Good ? "updated" : "updated, without the held packages";
        }

        await Until(() => Alerts(vmid), count => count is 1, "its alert");
        Assert.Equal("still-worse", (string?)(await Scheduled(vmid))["reason"]?["code"]);
        await lab.Points(vmid, points => points.Any(point => $"{point!["name"]}" == healthy && (bool)point["kept"]!));
        if (update.Cure is null)
        {
            Assert.Contains("is still marked as unhealthy", await lab.Ctl("probe", $"{vmid}"));
            Assert.Equal(1, await Alerts(vmid));
            return "left alone, snapshot kept, alert open";
        }

        Assert.Empty((await lab.Server.Get($"/api/packages/exceptions?agent_id={vmid}")).AsArray());
        await Inside(vmid, update.Cure);
        await Until(() => Alerts(vmid), count => count is 0, "its alert to end");
        await lab.Points(vmid, points => points.All(point => !(bool)point!["kept"]!));
        return "left alone; well again by itself, nothing held";
    }

    private async Task<JsonNode> Scheduled(int vmid)
    {
        var name = $"night-{vmid}";
        await lab.Send(
            HttpMethod.Post, "schedules", $$"""{"name":"{{name}}","action":"patch-guests","filter":"name=='systemd-{{vmid}}'","when":"0 0 29 2 *"}""");
        var run = await lab.Send(HttpMethod.Post, $"schedules/{name}/runs", "{}");
        var ended = await Until(
            () => lab.Server.Get($"/api/schedules/{name}/runs/{run["id"]}"), view => view["run"]!["ended_at"] is not null, "the run to end");
        return Assert.Single(ended["targets"]!.AsArray())!;
    }

    private async Task<int> Alerts(int vmid) => (await lab.Server.Get("/api/alerts")).AsArray()
        .Count(alert => $"{alert!["kind"]}" is "patch-failed" && $"{alert["machine"]}".EndsWith($"-{vmid}", StringComparison.Ordinal));

    private Task<JsonNode> Aftercare(int vmid) => lab.Server.Get($"/api/agents/{vmid}/aftercare");

    private Task<string> Inside(int vmid, string script) => lab.Lab.Inside(vmid, "sh", "-ec", UpdateTable.Functions + script);
}
