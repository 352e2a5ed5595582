using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Schedules;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>What the API and <c>nannyctl</c> say back about a recurrence, and what becomes of one that an earlier release stored.</summary>
[NotQuick]
public sealed class UnderstoodTimesTests(SharedServer shared)
{
    private const string Preview = "/api/previews/schedule";

    [Fact]
    public async Task A_preview_says_the_times_back_and_a_refusal_has_the_cure()
    {
        var answer = await shared.Admin.PostJson(Preview, new { action = "check", when = "sat *-1..7 02:00 asia/tokyo" });
        var night = await shared.Admin.PostJson(Preview, new { action = "check", when = "every night at 11" });
        var twoZones = await shared.Admin.PostJson(Preview, new { action = "check", when = "daily UTC", time_zone = "Asia/Tokyo" });

        var understood = Read<SchedulePreview>(answer.Is(200)).Understood!;
        Assert.Equal(("First Saturday of the month at 02:00", "Asia/Tokyo"), (understood.Words, understood.TimeZone));
        Assert.Equal([17, 17, 17], understood.Next.Select(time => time.UtcDateTime.Hour));
        Assert.Contains("'every day at 23:00'", night.NamesField("when"));
        Assert.Contains("Set that field to UTC", twoZones.NamesField("when"));
    }

    [Fact]
    [Long]
    public async Task A_stored_text_keeps_its_times_through_edits_export_and_apply_until_it_is_replaced()
    {
        await using var fleet = await Start(setsClock: false);
        var saved = await fleet.Ctl("schedule", "set", "s", "--action", "check", "--when", "daily 4:44", "--time-zone", "UTC");
        var rule = await fleet.Ctl("notification", "rule", "set", "r", "--digest", "daily 4:44", "--time-zone", "UTC");
        Assert.Contains("When: Every day at 04:44 (UTC). Next times: ", saved);
        Assert.Contains("Every day at 04:44 (UTC). Next times: ", rule);
        await ReplaceInStorage(fleet, "daily 4:44", "every night at 11");

        Assert.Contains("'every day at 23:00'", await fleet.Ctl("schedule", "set", "s", "--disable"));
        await fleet.Ctl("schedule", "set", "s", "--enable", "--window-minutes", "60");
        Assert.Contains("keeps its times", await fleet.Ctl("notification", "rule", "set", "r", "--severity", "error"));
        Assert.Contains("s: 'every night at 11' keeps its times", await fleet.Ctl("schedule", "list"));
        var view = await fleet.View("s");
        Assert.Equal(("every night at 11", 60, 11), (view.Spec.When, view.Spec.WindowMinutes, view.Next!.Start.Hour));
        Assert.Null(view.Notice);

        var exported = JsonNode.Parse((await fleet.Admin.Get("/api/config")).Is(200).Body)!["document"]!.ToJsonString();
        Assert.DoesNotContain("night", exported);
        var same = await Apply(exported);
        var asTyped = await Apply(exported.Replace("every day at 11:00", "every night at 11"));
        Assert.Equal("[][]", $"{same["problems"]!.ToJsonString()}{same["changes"]!.ToJsonString()}");
        Assert.Equal("[][]", $"{asTyped["problems"]!.ToJsonString()}{asTyped["changes"]!.ToJsonString()}");
        Assert.Equal(2, asTyped["warnings"]!.AsArray().Count(warning => $"{warning!["message"]}".Contains("keeps its times")));

        var cured = await Apply(exported.Replace("every day at 11:00", "every night at 11 pm"));
        Assert.Equal(2, cured["changes"]!.AsArray().Count(change => $"{change!["understood"]}".Contains("Every day at 23:00 (UTC).")));
        view = await fleet.View("s");
        Assert.Equal((23, null), (view.Next!.Start.Hour, view.Understood!.Notice));

        async Task<JsonNode> Apply(string document)
        {
            var answer = await fleet.Admin.PostJson("/api/config/apply", new JsonObject { ["document"] = JsonNode.Parse(document) });
            return JsonNode.Parse(answer.Is(200).Body)!;
        }
    }

    private static async Task ReplaceInStorage(SimulatedFleet fleet, string text, string replacement)
    {
        await using (var grains = new SqliteConnection($"Data Source={Path.Combine(fleet.Data, "grains.db")};Pooling=False"))
        {
            await grains.OpenAsync();
            await using var update = grains.CreateCommand();
            update.CommandText = "UPDATE OrleansStorage SET Payload = CAST(replace(CAST(Payload AS TEXT), $text, $replacement) AS BLOB) "
                + "WHERE instr(CAST(Payload AS TEXT), $text) > 0";
            update.Parameters.AddWithValue("$text", text);
            update.Parameters.AddWithValue("$replacement", replacement);
            Assert.True(await update.ExecuteNonQueryAsync() >= 2);
        }

        await fleet.KillAndRestart();
    }
}
