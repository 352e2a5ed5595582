using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Alerts;

/// <summary><c>nannyctl alert</c> and <c>limit</c>.</summary>
internal static class AlertCommands
{
    /// <summary>The text has the room. That an alert is muted or seen stands beside its severity.</summary>
    internal static Column[] Columns { get; } =
    [
        Column.Of("severity") with { Words = Severity, IsState = true, Lines = 3, Least = 8 },
        Column.Of("text") with { Title = "alert", Lines = 8, Least = 34 },
        Column.Of("began_at", 1) with { Title = "since", Time = TimeForm.Minute },
        Column.Of("ended_at", 2) with { Title = "ended", Time = TimeForm.Minute },
        Column.Of("seen_by", 4),
        Column.Of("muted", 5) with { Title = "why muted", Lines = 3 },
        Column.Of("kind", 4),
        Column.Of("cure", 3) with { Title = "what helps", Lines = 8, Least = 34 },
        Column.Of("id") with { IsId = true },
    ];

    public static Command Alerts()
    {
        var ended = new Option<bool>("--ended") { Description = "List the last 100 alerts that have ended.", Arity = ArgumentArity.Zero };
        var machines = new MachineOptions(isNeeded: false, asOption: true);
        var id = new Argument<string>("ID") { Description = "The alert's id, or the beginning of it.", HelpName = "ID" };
        var seen = NamedThings.Plain("seen", "Mark an alert as seen.", async call =>
        {
            var meant = call.Parsed.GetRequiredValue(id);
            if (meant.Length < ShortIds.Whole)
            {
                meant = IdOf(await Find(call, meant));
            }

            return await call.Do(HttpMethod.Post, $"api/alerts/{Uri.EscapeDataString(meant)}/seen", "Marked as seen.");
        });
        seen.Arguments.Add(id);
        var show = NamedThings.Plain("show", "Show one alert, and what helps.", async call =>
        {
            Show(Listing.For(call.Parsed), await Find(call, call.Parsed.GetRequiredValue(id)));
            return null;
        });
        show.Arguments.Add(id);
        var list = NamedThings.Plain(
            "list", "List open alerts, the worst first.", call => List(call, call.Parsed.GetValue(ended), machines));
        return CommandLine.Group(
            "alert", "Alerts: what needs a person.",
            machines.AddTo(NamedThings.With(list, ended, Listing.Option)), show, seen, MuteCommands.OfOneAlert(id));
    }

    public static Task<IReadOnlyList<JsonObject>> Open(Invocation call) =>
        call.Server.GetAll<JsonObject>("api/alerts?state=open", call.Cancellation);

    public static string IdOf(JsonObject alert) => Listing.Plain(alert["id"])!;

    /// <summary>The alerts about some machines, and those about their clusters as a whole, such as a lost quorum.</summary>
    public static IReadOnlyList<JsonObject> About(IReadOnlyList<Machine> machines, IReadOnlyList<JsonObject> alerts, ClusterNames names)
    {
        var ids = machines.SelectMany(machine => machine.Ids).ToHashSet();
        var clusters = machines.Select(machine => Listing.Plain(machine.Row["proxmox_cluster"])).OfType<string>().ToHashSet();
        return [.. alerts.Where(IsMeant)];

        bool IsMeant(JsonObject alert) =>
            Listing.Plain(alert["machine"]) is { } id ? ids.Contains(id) : clusters.Contains(names.Of(alert["cluster"]));
    }

    public static Command Limits()
    {
        var fields = new BodyOptions();
        fields.Number("--security-days", "Days that a security update may be pending.", "N", "security_days");
        fields.Number("--other-days", "Days that another update may be pending.", "N", "other_days");
        fields.Number("--exploited-days", "Days that an exploited vulnerability with a fix may be open.", "N", "exploited_days");
        fields.Number("--load", "A host's load in percent of its cores.", "PERCENT", "load_percent");
        fields.Number("--memory", "A host's memory in use.", "PERCENT", "memory_percent");
        fields.Number("--disk", "The use of a file system or storage.", "PERCENT", "disk_percent");
        fields.Number("--minutes", "How long load, memory or disk must be above the limit.", "N", "minutes");
        fields.Number("--backup-days", "Days without a backup of this server; 0 for no alert.", "N", "backup_days");
        var limits = new NamedThings("limit", under: "alerts/");
        var list = limits.List(
            Column.Of("name"), Column.OfSpec("security_days"), Column.OfSpec("other_days"),
            Column.OfSpec("exploited_days") with { Rank = 1 },
            Column.OfSpec("load_percent") with { Title = "load %", Rank = 1 },
            Column.OfSpec("memory_percent") with { Title = "memory %", Rank = 1 },
            Column.OfSpec("disk_percent") with { Title = "disk %" },
            Column.OfSpec("minutes") with { Rank = 2 },
            Column.OfSpec("backup_days") with { Rank = 3 });
        var set = limits.Set(fields, async (call, _, path, spec, _) => $"{(await call.Put(path, spec))["name"]} is saved.");
        set.Arguments[0].Description = "default for all machines, or group:GROUP.";
        return CommandLine.Group("limit", "Limits: when load or a pending update is an alert.", list, set, limits.Delete());
    }

    private static Task<IReadOnlyList<JsonObject>> Ended(Invocation call) => call.Get<IReadOnlyList<JsonObject>>("api/alerts?state=ended");

    private static async Task<JsonObject> Find(Invocation call, string typed)
    {
        JsonObject[] known = [.. await Open(call), .. await Ended(call)];
        var id = ShortIds.Find(typed, known.Select(IdOf), "alert");
        return known.First(alert => IdOf(alert) == id);
    }

    private static async Task<string?> List(Invocation call, bool ended, MachineOptions machines)
    {
        var rows = await (ended ? Ended(call) : Open(call));
        if (machines.IsGiven(call.Parsed))
        {
            var chosen = await machines.Read(call.Parsed, call.Server, call.Cancellation);
            rows = About(chosen, rows, await ClusterNames.Read(call.Server, call.Cancellation));
        }

        var doubt = ended ? null : DoubtOf(await call.Get<JsonObject>("api/alerts/search"));
        var listing = Listing.For(call.Parsed);
        listing.Write(Columns, rows, doubt is null ? "No alerts." : "No alerts are known.");
        if (rows.Count > 0 && !ended)
        {
            listing.Say("To see what helps: nannyctl alert show ID");
        }

        if (machines.IsGiven(call.Parsed))
        {
            listing.Say("This list has only the alerts about these machines and their clusters.");
        }

        if (doubt is not null)
        {
            listing.Say(doubt);
        }

        return null;
    }

    private static void Show(Listing listing, JsonObject alert)
    {
        (string Label, string? Text)[] lines =
        [
            ($"{alert["severity"]}", Listing.Plain(alert["text"])),
            ("Since", listing.When(alert["began_at"])),
            ("Ended", listing.When(alert["ended_at"])),
            ("Seen by", Listing.Plain(alert["seen_by"])),
            ("Muted", Listing.Plain(alert["muted"])),
            ("What helps", Listing.Plain(alert["cure"])),
            ("Its task", alert["operation"] is { } task ? $"nannyctl task {task}" : null),
        ];
        foreach (var (label, text) in lines.Where(line => line.Text is not null))
        {
            listing.Say($"{char.ToUpperInvariant(label[0])}{label[1..]}: {text}");
        }
    }

    private static string Severity(JsonObject alert)
    {
        var muted = alert["muted"] is null ? null : "muted";
        var seen = alert["seen_by"] is null ? null : "seen";
        return string.Join(", ", new[] { Listing.Plain(alert["severity"]), muted, seen }.OfType<string>());
    }

    private static string? DoubtOf(JsonObject search)
    {
        if (Listing.Plain(search["problem"]) is { } problem)
        {
            return Sentences.Join(problem, "Alerts may be missing from this list.");
        }

        if (search["succeeded_at"] is null)
        {
            return "The first search for alerts has not ended yet.";
        }

        return null;
    }
}
