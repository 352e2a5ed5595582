using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Protections;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl schedule</c>.</summary>
internal static class ScheduleCommands
{
    private static readonly NamedThings Schedules = new("schedule");
    private static readonly Column Start = Column.Of("start") with { Time = TimeForm.Minute };
    private static readonly Column[] Machines =
    [
        Column.Of("name") with { Words = row => new TaskSeen(row).Title },
        Column.Of("status") with { IsState = true, Words = row => Listing.Plain(row["result"] ?? row["status"]) },
        Column.Of("packages", 1), Column.Of("untested", 2),
        new("reason", row => row["reason"]?["message"]),
    ];

    public static Command Build() => CommandLine.Group(
        "schedule", "Schedules: updates that run by themselves, each in its window.",
        NamedThings.With(NamedThings.Plain("list", "List schedules.", ScheduleTable.Write), Listing.Option),
        Set(), Schedules.Delete(), Preset(), Preview(), Show(), Answer("approve", "approved"), Answer("reject", "rejected"),
        Schedules.About(
            "targets", "List the machines of the next window.",
            (call, _, path) => call.List($"{path}/targets", Machines, "No machines."), Listing.Option),
        Schedules.About(
            "runs", "List recent runs.",
            (call, _, path) => call.List($"{path}/runs", [Start, Column.Of("status"), Column.Of("text"), Column.Of("id", 1)], "No runs."),
            Listing.Option),
        Schedules.About("run", "Start an extra run now.", RunNow, Consent.Yes),
        NamedThings.Plain("pause", "Pause all schedules.", call => call.Do(HttpMethod.Put, "api/pause", "All schedules are paused.")),
        NamedThings.Plain("resume", "Resume all schedules.", call => call.Do(HttpMethod.Delete, "api/pause", "Schedules run again.")),
        NamedThings.Plain("subscribe", "Print a new secret address for calendar programs; your earlier one ends.", Subscribe));

    private static async Task<string?> RunNow(Invocation call, string name, string path)
    {
        if (!Consent.IsGiven(call.Parsed, $"Run {name} now?"))
        {
            throw new CtlFailure($"{name} was not started.");
        }

        return await call.Do(HttpMethod.Post, $"{path}/runs", $"{name} has started. nannyctl schedule show says how far it is.");
    }

    private static async Task<string?> Subscribe(Invocation call)
    {
        var subscription = await call.Post("api/calendar/subscription");
        var path = Listing.Plain(subscription["path"])!;
        return new Uri(call.Server.Url, path[1..]).ToString();
    }

    private static Command Set()
    {
        var fields = new BodyOptions();
        fields.Text("--action", "check, patch-guests, patch-machines, reboot, or campaign (a rolling update).", "WHAT", "action");
        fields.Text("--when", "Such as 'Sunday 02:00', Proxmox VE's 'mon..fri 21:00', or cron's '0 2 * * 0'.", "WHEN", "when");
        fields.Text("--time-zone", "Such as Europe/Berlin; the server's without it.", "ZONE", "time_zone");
        fields.Number("--window-minutes", "The length of the window; 240 without it.", "N", "window_minutes");
        fields.Text("--at-end", "Work that still runs at the window's end: finish (the usual) or cancel.", "WHAT", "at_end");
        fields.List("--tag", "Machines with this tag; may be repeated.", "TAG", "tags");
        fields.List("--pool", "Guests of this Proxmox VE pool; may be repeated.", "POOL", "pools");
        fields.List("--machine", "The machine of this name; may be repeated. Any tag, pool or name makes a match.", "NAME", "names");
        fields.Text("--filter", "Only what this filter selects, such as \"os~'debian'\".", "FILTER", "filter");
        fields.List("--group", "Only members of this group; may be repeated.", "GROUP", "groups");
        fields.List("--cluster", "Only in this cluster; may be repeated.", "CLUSTER", "clusters");
        fields.Number("--approval-hours", "Make a plan this long before, and run only if it is approved.", "N", "approval_hours");
        fields.Number("--download-hours", "Download the updates this long before; 6 without it, and 0 for never.", "N", "download_hours");
        fields.Text("--follows", "Install only what this other schedule has tested.", "SCHEDULE", "follows", "schedule");
        fields.Number("--after-days", "The days that a version must have run there; 3 without it.", "N", "follows", "days");
        fields.Number("--max-failures", "The most machines that may have failed there; 0 without it.", "N", "follows", "max_failures");
        var sources = fields.List("--source", PatchOptions.SourceHelp, "SOURCE", "options", "sources");
        fields.Flag("--security", "Only security updates.", true, "options", "security_only");
        fields.Flag("--exploited", "Only fixes of vulnerabilities that are known to be exploited.", true, "options", "exploited_only");
        fields.Flag("--restart-services", "Restart the services that run old code; not on hosts.", true, "options", "restart_services");
        fields.List("--exclude", "A package or pattern to skip; may be repeated.", "PACKAGE", "options", "exclusions");
        fields.Flag("--disable", "Switch it off.", false, "enabled");
        fields.Flag("--enable", "Switch it on.", true, "enabled");
        var options = new Option<string[]>("--option")
        {
            Description = "Any field of the API call that it makes, such as reboot=never or start_stopped=true; may be repeated.",
            HelpName = "FIELD=VALUE",
        };
        return Schedules.Set(fields, async (call, name, path, spec, exists) =>
        {
            if (call.Parsed.GetResult(sources) is { Implicit: false })
            {
                spec["options"]!.AsObject().Remove("source");
            }

            foreach (var pair in (call.Parsed.GetValue(options) ?? []).Select(text => text.Split('=', 2)))
            {
                spec["options"] ??= new JsonObject();
                spec["options"]![pair[0]] = Value(pair.ElementAtOrDefault(1) ?? "true");
            }

            spec["name"] = name;
            var saved = await Save(call, path, spec, exists);
            var notice = saved["notice"]?["message"]?.ToString();
            GapLines.Print($"{name} is saved. {notice ?? Next(saved)}", saved);
            if (Listing.Plain(saved["understood"]?["text"]) is { } understood)
            {
                Console.WriteLine(Safe.Line($"When: {understood}"));
            }

            return null;
        }, options);
    }

    private static async Task<JsonNode> Save(Invocation call, string path, JsonObject spec, bool exists)
    {
        if (exists)
        {
            return await call.Put(path, spec);
        }

        return await call.Post(Schedules.Path, spec);
    }

    private static Command Preset()
    {
        var fields = new BodyOptions();
        fields.Text("--time-zone", "Such as Europe/Berlin; the server's without it.", "ZONE", "time_zone");
        const string Homelab = "guests on Sunday at 3; hosts on the first Saturday, with approval.";
        return fields.AddTo(NamedThings.Plain("preset", $"Set up a homelab: {Homelab}", async call =>
        {
            await call.Post("api/presets/homelab", fields.Read(call.Parsed));
            return call.Server.HasSaidNotice ? "nannyctl schedule list shows the schedules." : $"Set up: {Homelab}";
        }));
    }

    private static Command Preview()
    {
        var days = new Option<int>("--days") { Description = "The days to look ahead.", HelpName = "N", DefaultValueFactory = _ => 30 };
        Column[] columns =
        [
            Start, Column.Of("schedule"), Column.Of("targets") with { Title = "machines", Rank = 1 }, Column.Of("minutes", 3),
            Column.Of("notes") with { Words = NotesOf }, Column.Of("conflicts", 2),
        ];
        var command = NamedThings.Plain("preview", "List the coming windows with forecast, freezes and conflicts.", call =>
            call.List($"api/calendar?days={call.Parsed.GetValue(days)}", columns, "Nothing is scheduled."));
        return NamedThings.With(command, days, Listing.Option);
    }

    // The column of conflicts is dropped on a narrow terminal, so the notes point to them.
    private static string? NotesOf(JsonObject run)
    {
        if (Listing.Plain(run["freeze"]?["skips_all"]) is "true")
        {
            return Listing.Plain(run["freeze"]!["text"]);
        }

        var notes = Listing.Plain(run["notes"]);
        return run["conflicts"] is JsonArray { Count: > 0 } ? $"Conflict. {notes}" : notes;
    }

    private static Command Show()
    {
        var id = new Option<string?>("--run") { Description = "An earlier run, as runs lists it.", HelpName = "ID" };
        return Schedules.About("show", "Show the newest run, machine by machine.", async (call, name, path) =>
        {
            var listing = Listing.For(call.Parsed);
            if (listing.IsTable && call.Parsed.GetValue(id) is null)
            {
                SayDownload(listing, await call.Get<JsonObject>(path));
            }

            var run = await Run(call, name, path, call.Parsed.GetValue(id));
            if (!listing.Write(run))
            {
                listing.Say($"{name}, {listing.When(run["run"]!["start"])}: {run["run"]!["status"]}, {run["run"]!["text"]}");
                listing.Write(Machines, [.. run["targets"]!.AsArray().OfType<JsonObject>()], "No machines.");
                if (listing.IsTable && Listing.Plain(run["run"]!["status"]) is "awaiting-approval")
                {
                    await RunPlan.Print(call, run);
                }
            }

            return null;
        }, id, Listing.Option);
    }

    private static void SayDownload(Listing listing, JsonObject schedule)
    {
        if (schedule["download"] is not JsonObject download)
        {
            return;
        }

        listing.Say($"Window of {listing.When(download["start"])}: {download["text"]}.");
        foreach (var failed in download["failures"]!.AsArray().OfType<JsonObject>())
        {
            listing.Say($"{failed["name"]}: {failed["failure"]!["message"]} See: nannyctl task {failed["operation_id"]}");
        }
    }

    private static Command Answer(string verb, string done)
    {
        return Schedules.About(verb, $"Show the waiting plan and {verb} it.", async (call, name, path) =>
        {
            var run = await Run(call, name, path, id: null);
            await RunPlan.Print(call, run);
            if (!Consent.IsGiven(call.Parsed, $"{name}: {verb} this plan?"))
            {
                throw new CtlFailure("The plan stays as it was.");
            }

            return await call.Do(HttpMethod.Post, $"{path}/runs/{run["run"]!["id"]}/{verb}", $"The plan of {name} is {done}.");
        }, Consent.Yes);
    }

    private static async Task<JsonObject> Run(Invocation call, string name, string path, string? id)
    {
        if (id is null)
        {
            var runs = await call.Get<JsonObject[]>($"{path}/runs");
            id = runs.Select(run => Listing.Plain(run["id"])).FirstOrDefault();
        }

        if (id is null)
        {
            throw new CtlFailure($"{name} has no run yet. nannyctl schedule preview shows what is coming.");
        }

        return await call.Get<JsonObject>($"{path}/runs/{Uri.EscapeDataString(id)}");
    }

    private static string Next(JsonNode schedule)
    {
        var frozen = Listing.Plain(schedule["frozen"]?["text"]);
        if (ScheduleTable.NextOf(schedule) is not { } run)
        {
            return frozen ?? string.Empty;
        }

        var unprotected = schedule["unprotected"] as JsonArray ?? [];
        var start = Times.Exact(Times.Read(run["start"])!.Value, TimeForm.Minute);
        var listedBelow = unprotected.Select(gap => Listing.Plain(gap!["message"]));
        var notes = string.Join(' ', run["notes"]!.AsArray().Select(Listing.Plain).Except(listedBelow));
        return $"{frozen} Next: {start}, machines: {run["targets"]}, about {run["minutes"]} min. {notes}".Trim();
    }

    private static JsonNode? Value(string text)
    {
        try
        {
            return JsonNode.Parse(text);
        }
        catch (JsonException)
        {
            return text;
        }
    }
}
