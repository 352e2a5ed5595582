using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Protections;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl schedule</c>.</summary>
internal static class ScheduleCommands
{
    private static readonly NamedThings Schedules = new("schedule");

    private static Column<RunTargetView>[] Machines =>
    [
        new("name", row => row.Name) { Words = row => TaskSeen.SubjectOf(row.Value.Name, row.Value.Source) },
        new("status", row => row.Status)
        {
            Words = row => row.Text(target => target.Result) ?? row.Text(target => target.Status),
            IsState = true,
        },
        new("packages", row => row.Packages) { Rank = 1 },
        new("untested", row => row.Untested) { Rank = 2 },
        new("reason", row => row.Reason!.Message)
        {
            Words = row => $"{row.Value.Reason?.Message} {row.Value.SecondTry?.Text}".Trim() is { Length: > 0 } words ? words : null,
        },
    ];

    private static Column<RunSummary>[] Runs =>
    [
        new("start", row => row.Start) { Time = TimeForm.Minute },
        new("status", row => row.Status),
        new("text", row => row.Text),
        new("id", row => row.Id) { Rank = 1 },
    ];

    private static Column<ComingRun>[] Windows =>
    [
        new("start", row => row.Start) { Time = TimeForm.Minute },
        new("schedule", row => row.Schedule),
        new("targets", row => row.Targets) { Title = "machines", Rank = 1 },
        new("minutes", row => row.Minutes) { Rank = 3 },
        new("notes", row => row.Notes) { Words = row => NotesOf(row.Value) },
        new("conflicts", row => row.Conflicts) { Rank = 2 },
    ];

    public static Command Build() => CommandLine.Group(
        "schedule", "Schedules: updates that run by themselves, each in its window.",
        NamedThings.With(NamedThings.Plain("list", "List schedules.", ScheduleTable.Write), Listing.Option),
        Set(), Schedules.Delete(), Preset(), Preview(), Show(), Decide("approve", "approved"), Decide("reject", "rejected"),
        Schedules.About(
            "targets", "List the machines of the next window.",
            (call, _, path) => call.List($"{path}/targets", Machines, "No machines."), Listing.Option),
        Schedules.About(
            "runs", "List recent runs.",
            (call, _, path) => call.List($"{path}/runs", Runs, "No runs."),
            Listing.Option),
        Schedules.About("run", "Start an extra run now.", RunNow, Consent.Yes),
        PauseCommand.Build(),
        NamedThings.Plain("resume", "Resume all schedules.", call => call.Do(HttpMethod.Delete, "api/pause", "Schedules run again.")),
        NamedThings.Plain("subscribe", "Print a new secret address for calendar programs; your earlier one ends.", Subscribe));

    private static async Task<string?> RunNow(Invocation call, string name, string path)
    {
        if (!Consent.IsGiven(call.Parsed, $"Run {name} now?"))
        {
            throw new CtlFailure($"{name} was not started.");
        }

        return await call.Do(HttpMethod.Post, $"{path}/runs", $"{name} has started. To see its progress: nannyctl schedule show {name}");
    }

    private static async Task<string?> Subscribe(Invocation call)
    {
        var subscription = await call.Post<SubscriptionView>("api/calendar/subscription");
        return new Uri(call.Server.Url, subscription.Value.Path[1..]).ToString();
    }

    private static Command Set()
    {
        var fields = new BodyOptions();
        fields.Text("--action", "check, patch-guests, patch-machines, reboot, or campaign (a rolling update).",
            "WHAT", nameof(ScheduleSpec.Action));
        fields.Text("--when", "Such as 'Sunday 02:00', Proxmox VE's 'mon..fri 21:00', or cron's '0 2 * * 0'.",
            "WHEN", nameof(ScheduleSpec.When));
        fields.Text("--time-zone", "Such as Europe/Berlin; the server's without it.", "ZONE", nameof(ScheduleSpec.TimeZone));
        fields.Number("--window-minutes", "The length of the window; 240 without it.", "N", nameof(ScheduleSpec.WindowMinutes));
        fields.Text("--at-end", "Work that still runs at the window's end: finish (the usual) or cancel.",
            "WHAT", nameof(ScheduleSpec.AtEnd));
        fields.List("--tag", "Machines with this tag; may be repeated.", "TAG", nameof(ScheduleSpec.Tags));
        fields.List("--pool", "Guests of this Proxmox VE pool; may be repeated.", "POOL", nameof(ScheduleSpec.Pools));
        fields.List("--machine", "The machine of this name; may be repeated. Any tag, pool or name makes a match.",
            "NAME", nameof(ScheduleSpec.Names));
        fields.Text("--filter", "Only what this filter selects, such as \"os~'debian'\".", "FILTER", nameof(ScheduleSpec.Filter));
        fields.List("--group", "Only members of this group; may be repeated.", "GROUP", nameof(ScheduleSpec.Groups));
        fields.List("--cluster", "Only in this cluster; may be repeated.", "CLUSTER", nameof(ScheduleSpec.Clusters));
        fields.Number("--approval-hours", "Make a plan this long before, and run only if it is approved.",
            "N", nameof(ScheduleSpec.ApprovalHours));
        fields.Number("--download-hours", "Download the updates this long before; 6 without it, and 0 for never.",
            "N", nameof(ScheduleSpec.DownloadHours));
        fields.Text("--follows", "Install only what this other schedule has tested.",
            "SCHEDULE", nameof(ScheduleSpec.Follows), nameof(Ring.Schedule));
        fields.Number("--after-days", "The days that a version must have run there; 3 without it.",
            "N", nameof(ScheduleSpec.Follows), nameof(Ring.Days));
        fields.Number("--max-failures", "The most machines that may have failed there; 0 without it.",
            "N", nameof(ScheduleSpec.Follows), nameof(Ring.MaxFailures));
        var sources = fields.List("--source", PatchOptions.SourceHelp,
            "SOURCE", nameof(ScheduleSpec.Options), nameof(PatchRequest.Sources));
        fields.Flag("--security", "Only security updates.", true, nameof(ScheduleSpec.Options), nameof(PatchRequest.SecurityOnly));
        fields.Flag("--nightly", "For runs between weekly ones: keep their snapshots until these expire.",
            true, nameof(ScheduleSpec.Options), NightlyRuns.Option);
        fields.Flag("--exploited", "Only fixes of vulnerabilities that are known to be exploited.",
            true, nameof(ScheduleSpec.Options), nameof(Domain.Operations.PatchOptions.ExploitedOnly));
        fields.Flag("--restart-services", "Restart the services that use outdated libraries; not on nodes.",
            true, nameof(ScheduleSpec.Options), nameof(PatchRequest.RestartServices));
        fields.Flag("--keep-if-worse", "Do not roll back a guest that is unhealthy afterwards: you will repair it.",
            "never", [nameof(ScheduleSpec.Options), nameof(PatchRequest.Protection), nameof(Protection.Rollback)]);
        fields.Flag("--outdated-libraries",
            "With the action reboot: also machines with outdated libraries, and each only if all its services will come back.",
            true, nameof(ScheduleSpec.Options), OldCodeReboots.Option).Aliases.Add("--old-code");
        fields.Flag("--reboot-server", "With --outdated-libraries: also reboot the guest that the server runs in, after all others.",
            true, nameof(ScheduleSpec.Options), OldCodeReboots.ServerOption);
        fields.List("--exclude", "A package or pattern to skip; may be repeated.",
            "PACKAGE", nameof(ScheduleSpec.Options), nameof(PatchRequest.Exclusions));
        fields.Flag("--disable", "Switch it off.", false, nameof(ScheduleSpec.Enabled));
        fields.Flag("--enable", "Switch it on.", true, nameof(ScheduleSpec.Enabled));
        var options = new Option<string[]>("--option")
        {
            Description = "Any field of the API call that it makes, such as reboot=never or start_stopped=true; may be repeated.",
            HelpName = "FIELD=VALUE",
        };
        return Schedules.Set(fields, async (call, name, path, stored, exists) =>
        {
            var spec = new Body<ScheduleSpec>(stored);
            if (call.Parsed.GetResult(sources) is { Implicit: false })
            {
                new Body<PatchRequest>(spec[schedule => schedule.Options]!.AsObject()).Remove(order => order.Source);
            }

            foreach (var pair in (call.Parsed.GetValue(options) ?? []).Select(text => text.Split('=', 2)))
            {
                spec[schedule => schedule.Options] ??= new JsonObject();
                spec[schedule => schedule.Options]![pair[0]] = Value(pair.ElementAtOrDefault(1) ?? "true");
            }

            spec[schedule => schedule.Name] = name;
            var saved = await Save(call, path, spec, exists);
            var notice = saved.Value.Notice?.Message;
            GapLines.Print($"{name} is saved. {notice ?? Next(saved)}", saved.Each(view => view.Unprotected));
            if (saved.Value.Understood?.Text is { } understood)
            {
                Console.WriteLine(Safe.Line($"When: {understood}"));
            }

            return null;
        }, options);
    }

    private static async Task<Answer<ScheduleView>> Save(Invocation call, string path, JsonObject spec, bool exists)
    {
        if (exists)
        {
            return await call.Put<ScheduleView>(path, spec);
        }

        return await call.Post<ScheduleView>(Schedules.Path, spec);
    }

    private static Command Preset()
    {
        var fields = new BodyOptions();
        fields.Text("--time-zone", "Such as Europe/Berlin; the server's without it.", "ZONE", nameof(PresetRequest.TimeZone));
        fields.Flag("--restart-guests", "After Sunday's updates, reboot the guests that still use outdated libraries.",
            true, nameof(PresetRequest.RestartGuests));
        fields.Flag("--reboot-server", "With --restart-guests: also reboot the guest that the server runs in, after all others.",
            true, nameof(PresetRequest.RebootServer));
        fields.Flag("--nightly-security", "Install the guests' security updates every night at 1.",
            true, nameof(PresetRequest.NightlySecurity));
        fields.Flag("--protect", "Turn protection on: a snapshot, or else a backup, before each update of a guest.",
            true, nameof(PresetRequest.Protect));
        fields.Flag("--remove-old-kernels", "Have the schedule for nodes remove the kernels that apt no longer needs.",
            true, nameof(PresetRequest.RemoveOldKernels));
        const string Homelab = "guests on Sunday at 3; nodes on the first Saturday, with approval.";
        return fields.AddTo(NamedThings.Plain("preset", $"An older form of nannyctl setup: {Homelab}", async call =>
        {
            var request = new Body<PresetRequest>(fields.Read(call.Parsed));
            var restarts = (bool?)request[preset => preset.RestartGuests] is true ? " Guests with outdated libraries reboot from 4 on." : null;
            var nightly = (bool?)request[preset => preset.NightlySecurity] is true ? " Security updates every night at 1." : null;
            var before = await call.List<ScheduleView>(Schedules.Path);
            string[] names = restarts is null ? ["guests", "hosts"] : ["guests", "hosts", "restarts"];
            var wasThere = before.Any(row => names.Contains(row.Value.Name));
            await call.Server.PostForList<ScheduleView>("api/presets/homelab", fields.Read(call.Parsed), call.Cancellation);
            return wasThere ? "nannyctl schedule list shows the schedules." : $"Set up: {Homelab}{restarts}{nightly}";
        }));
    }

    private static Command Preview()
    {
        var days = new Option<int>("--days") { Description = "The days to look ahead.", HelpName = "N", DefaultValueFactory = _ => 30 };
        var command = NamedThings.Plain("preview", "List the coming windows with forecast, freezes and conflicts.", call =>
            call.List($"api/calendar?days={call.Parsed.GetValue(days)}", Windows, "Nothing is scheduled."));
        return NamedThings.With(command, days, Listing.Option);
    }

    // The column of conflicts is dropped on a narrow terminal, so the notes point to them.
    private static string? NotesOf(ComingRun run)
    {
        if (run.Freeze is { SkipsAll: true } freeze)
        {
            return freeze.Text;
        }

        var notes = string.Join(", ", run.Notes);
        return run.Conflicts is [_, ..] ? $"Conflict. {notes}" : notes;
    }

    private static Command Show()
    {
        var id = new Option<string?>("--run") { Description = "An earlier run, as runs lists it.", HelpName = "ID" };
        return Schedules.About("show", "Show the newest run, machine by machine.", async (call, name, path) =>
        {
            var listing = Listing.For(call.Parsed);
            var wanted = call.Parsed.GetValue(id);

            // A program that asks for another form gets a run, or a failure.
            if (listing.IsTable && wanted is null)
            {
                SayDownload(listing, (await call.Get<ScheduleView>(path)).Value);
                wanted = await NewestRun(call, path);
                if (wanted is null)
                {
                    return NoRun(name);
                }
            }

            var run = await Run(call, name, path, wanted);
            if (!listing.Write(run))
            {
                var summary = run.Value.Run;
                listing.Say($"{name}, {listing.When(summary.Start)}: {run.Text(view => view.Run.Status)}, {summary.Text}");
                listing.Write(Machines, run.Each(view => view.Targets), "No machines.");
                if (listing.IsTable && summary.Status is RunStatus.AwaitingApproval)
                {
                    await RunPlan.Print(call, run.Value);
                }
                else if (listing.IsTable && run.Value.Report is { Lines: [_, ..] } report)
                {
                    ReportCommand.Print(call, report);
                }
            }

            return null;
        }, id, Listing.Option);
    }

    private static void SayDownload(Listing listing, ScheduleView schedule)
    {
        if (schedule.Download is not { } download)
        {
            return;
        }

        listing.Say($"Window of {listing.When(download.Start)}: {download.Text}.");
        foreach (var failed in download.Failures)
        {
            listing.Say($"{failed.Name}: {failed.Failure.Message} See: nannyctl task {failed.OperationId}");
        }
    }

    private static Command Decide(string verb, string done)
    {
        return Schedules.About(verb, $"Show the waiting plan and {verb} it.", async (call, name, path) =>
        {
            var run = await Run(call, name, path, id: null);
            await RunPlan.Print(call, run.Value);
            if (!Consent.IsGiven(call.Parsed, $"{name}: {verb} this plan?"))
            {
                throw new CtlFailure("The plan stays as it was.");
            }

            return await call.Do(HttpMethod.Post, $"{path}/runs/{run.Value.Run.Id}/{verb}", $"The plan of {name} is {done}.");
        }, Consent.Yes);
    }

    private static async Task<Answer<RunView>> Run(Invocation call, string name, string path, string? id)
    {
        id ??= await NewestRun(call, path);
        if (id is null)
        {
            throw new CtlFailure(NoRun(name));
        }

        return await call.Get<RunView>($"{path}/runs/{Uri.EscapeDataString(id)}");
    }

    private static async Task<string?> NewestRun(Invocation call, string path) =>
        (await call.List<RunSummary>($"{path}/runs")).FirstOrDefault()?.Value.Id.Value;

    private static string NoRun(string name) => $"{name} has no run yet. nannyctl schedule preview shows what is coming.";

    private static string Next(Answer<ScheduleView> schedule)
    {
        var frozen = schedule.Value.Frozen?.Text;
        if (ScheduleTable.NextOf(schedule)?.Value is not { } run)
        {
            return frozen ?? string.Empty;
        }

        var start = Times.Exact(run.Start, TimeForm.Minute);
        var listedBelow = schedule.Each(view => view.Unprotected).Select(gap => gap.Text(row => row.Message));
        var notes = string.Join(' ', run.Notes.Except(listedBelow));
        return $"{frozen} Next: {start}, machines: {run.Targets}, about {run.Minutes} min. {notes}".Trim();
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
