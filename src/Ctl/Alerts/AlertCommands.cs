using System.CommandLine;
using NannyOrleans.Contracts.Alerts;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Ctl.Alerts;

/// <summary><c>nannyctl alerts</c> and <c>limit</c>.</summary>
internal static class AlertCommands
{
    /// <summary>The text has the room. That an alert is muted or seen stands beside its severity.</summary>
    internal static Column<Alert>[] Columns =>
    [
        new("severity", row => row.Severity) { Words = Severity, IsState = true, Lines = 3, Least = 8 },
        new("text", row => row.Text) { Title = "alert", Lines = 8, Least = 34 },
        new("began_at", row => row.BeganAt) { Title = "since", Time = TimeForm.Minute, Rank = 1 },
        new("ended_at", row => row.EndedAt) { Title = "ended", Time = TimeForm.Minute, Rank = 2 },
        new("seen_by", row => row.SeenBy) { Rank = 4 },
        new("muted", row => row.Muted) { Title = "why muted", Lines = 3, Rank = 5 },
        new("kind", row => row.Kind) { Rank = 4 },
        new("cure", row => row.Cure) { Title = "what helps", Lines = 8, Least = 34, Rank = 3 },
        new("id", row => row.Id) { IsId = true },
    ];

    private static Column<LimitsView>[] LimitColumns =>
    [
        new("name", row => row.Name),
        new("security_days", row => row.Spec.SecurityDays),
        new("other_days", row => row.Spec.OtherDays),
        new("exploited_days", row => row.Spec.ExploitedDays) { Rank = 1 },
        new("load_percent", row => row.Spec.LoadPercent) { Title = "load %", Rank = 1 },
        new("memory_percent", row => row.Spec.MemoryPercent) { Title = "memory %", Rank = 1 },
        new("disk_percent", row => row.Spec.DiskPercent) { Title = "disk %" },
        new("minutes", row => row.Spec.Minutes) { Rank = 2 },
        new("backup_days", row => row.Spec.BackupDays) { Rank = 3 },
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
        var command = CommandLine.Group(
            "alerts", "Alerts: what needs your attention.",
            machines.AddTo(NamedThings.With(list, ended, Listing.Option)), show, seen, MuteCommands.OfOneAlert(id));
        command.Aliases.Add("alert");
        return command;
    }

    public static Task<Answer<Alert>[]> Open(Invocation call) => call.Server.ListAll<Alert>("api/alerts?state=open", call.Cancellation);

    public static string IdOf(Answer<Alert> alert) => alert.Value.Id;

    /// <summary>The alerts about some machines, and those about their clusters as a whole, such as a lost quorum.</summary>
    public static Answer<Alert>[] About(IReadOnlyList<Machine> machines, IReadOnlyList<Answer<Alert>> alerts, ClusterNames names)
    {
        var ids = machines.SelectMany(machine => machine.Ids).ToHashSet();
        var clusters = machines.Select(machine => machine.Row.ProxmoxCluster).OfType<string>().ToHashSet();
        return [.. alerts.Where(alert => IsMeant(alert.Value))];

        bool IsMeant(Alert alert) => alert.Machine is { } id ? ids.Contains(id) : clusters.Contains(names.Of(alert.Cluster?.Value));
    }

    public static Command Limits()
    {
        var fields = new BodyOptions();
        fields.Number("--security-days", "Days that a security update may be pending.", "N", nameof(AlertLimits.SecurityDays));
        fields.Number("--other-days", "Days that another update may be pending.", "N", nameof(AlertLimits.OtherDays));
        fields.Number("--exploited-days", "Days that an exploited vulnerability with a fix may be open.",
            "N", nameof(AlertLimits.ExploitedDays));
        fields.Number("--load", "A host's load in percent of its cores.", "PERCENT", nameof(AlertLimits.LoadPercent));
        fields.Number("--memory", "A host's memory in use.", "PERCENT", nameof(AlertLimits.MemoryPercent));
        fields.Number("--disk", "The use of a file system or storage.", "PERCENT", nameof(AlertLimits.DiskPercent));
        fields.Number("--minutes", "How long load, memory or disk must be above the limit.", "N", nameof(AlertLimits.Minutes));
        fields.Number("--backup-days", "Days without a backup of this server; 0 for no alert.", "N", nameof(AlertLimits.BackupDays));
        var limits = new NamedThings("limit", under: "alerts/");
        var list = limits.List(call => limits.Write(call, LimitColumns));
        var set = limits.Set(fields, async (call, _, path, spec, _) => $"{(await call.Put<LimitsView>(path, spec)).Value.Name} is saved.");
        set.Arguments[0].Description = "default for all machines, or group:GROUP.";
        return CommandLine.Group("limit", "Limits: when load or a pending update is an alert.", list, set, limits.Delete());
    }

    private static Task<Answer<Alert>[]> Ended(Invocation call) => call.List<Alert>("api/alerts?state=ended");

    private static async Task<Answer<Alert>> Find(Invocation call, string typed)
    {
        Answer<Alert>[] known = [.. await Open(call), .. await Ended(call)];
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

        var doubt = ended ? null : DoubtOf((await call.Get<AlertSearchStatus>("api/alerts/search")).Value);
        var listing = Listing.For(call.Parsed);
        listing.Write(Columns, rows, doubt is null ? "No alerts." : "No alerts are known.");
        if (rows.Length > 0 && !ended)
        {
            listing.Say("To see what helps: nannyctl alerts show ID");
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

    private static void Show(Listing listing, Answer<Alert> answer)
    {
        var alert = answer.Value;
        (string Label, string? Text)[] lines =
        [
            (answer.Text(row => row.Severity) ?? "unknown", alert.Text),
            ("Since", listing.When(alert.BeganAt)),
            ("Ended", listing.When(alert.EndedAt)),
            ("Seen by", alert.SeenBy),
            ("Muted", alert.Muted),
            ("What helps", answer.Text(row => row.Cure)),
            ("Its task", alert.Operation is { } task ? $"nannyctl task {task}" : null),
        ];
        foreach (var (label, text) in lines.Where(line => line.Text is not null))
        {
            listing.Say($"{char.ToUpperInvariant(label[0])}{label[1..]}: {text}");
        }
    }

    private static string Severity(Answer<Alert> alert)
    {
        var muted = alert.Value.Muted is null ? null : "muted";
        var seen = alert.Value.SeenBy is null ? null : "seen";
        var severity = alert.Value.Quiet is not null && alert.Value.IsInformation ? "info" : alert.Text(row => row.Severity);
        return string.Join(", ", new[] { severity, muted, seen }.OfType<string>());
    }

    private static string? DoubtOf(AlertSearchStatus search)
    {
        if (search.Problem is { } problem)
        {
            return Sentences.Join(problem, "Alerts may be missing from this list.");
        }

        if (search.SucceededAt is null)
        {
            return "The first search for alerts has not ended yet.";
        }

        return null;
    }
}
