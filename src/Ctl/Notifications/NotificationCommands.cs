using System.CommandLine;
using NannyOrleans.Contracts.Notifications;
using NannyOrleans.Ctl.Alerts;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Ctl.Notifications;

/// <summary><c>nannyctl notification</c>, and its rules.</summary>
internal static class NotificationCommands
{
    private static readonly NamedThings Rules = new("rule", under: "notifications/");

    public static Command Build()
    {
        var command = NamedThings.Plain("notification", "Send alerts by email, ntfy or chat. For administrators.", async call =>
        {
            await TargetCommands.List(call);
            return await ListRules(call);
        });
        command.Subcommands.Add(TargetCommands.Build());
        command.Subcommands.Add(RuleCommands());
        return command;
    }

    private static Command RuleCommands()
    {
        var fields = new BodyOptions();
        fields.Text("--severity", "Only alerts from this severity up: info, warning or error.",
            "SEVERITY", nameof(NotificationRule.Severity))
            .CompletionSources.Add("info", "warning", "error");
        AlertSelection.AddOptions(fields);
        fields.List("--target", "Send only to this target; may be repeated. Default: all targets.",
            "TARGET", nameof(NotificationRule.Targets))
            .CompletionSources.Add(context => ServerNames.Named(context, "api/notifications/targets"));
        fields.Text("--digest", "Send one summary at this time, such as 'daily 08:00' or 'Monday 08:00'.",
            "WHEN", nameof(NotificationRule.Digest));
        fields.Text("--time-zone", "The time zone of the summary. Default: the server's.", "ZONE", nameof(NotificationRule.TimeZone));
        fields.Seconds("--wait", "How long similar alerts are collected for one message. Default: 30.",
            nameof(NotificationRule.WaitSeconds));
        fields.Flag("--quiet", "Only send what is down or needs a decision. To turn it off: --quiet false.",
            meaning: true, nameof(NotificationRule.Quiet));
        fields.Flag("--group-recoveries",
            "Send one recovery notification for updates that failed together. To turn it off: --group-recoveries false.",
            meaning: true, nameof(NotificationRule.GroupRecoveries));
        var list = NamedThings.With(NamedThings.Plain("list", "List the rules.", ListRules), Listing.Option);
        var set = Rules.Set(fields, async (call, name, path, spec, _) =>
        {
            var view = (await call.Put<RuleView>(path, spec)).Value;
            var saved = view.Spec;
            var alerts = AlertSelection.Words(saved, await ClusterNames.Read(call.Server, call.Cancellation));
            return $"{name} is saved: {alerts} go to {TargetsOf(saved)}, {When(saved)}. {view.Understood?.Text}".TrimEnd();
        });
        var delete = Rules.Delete();
        delete.Aliases.Add("remove");
        return CommandLine.Group("rule", "Rules: which alerts go to which targets, and when.", list, set, delete);
    }

    private static async Task<string?> ListRules(Invocation call)
    {
        var clusters = await ClusterNames.Read(call.Server, call.Cancellation);
        Column<RuleView>[] columns =
        [
            new("name", row => row.Name) { Title = "rule" },
            new("alerts") { Value = row => AlertSelection.Words(row.Value.Spec, clusters), Lines = 4 },
            new("targets", row => row.Spec.Targets) { Title = "go to", Words = row => TargetsOf(row.Value.Spec), Lines = 3 },
            new("when") { Value = row => WhenAsUnderstood(row.Value), Words = row => WhenWithProblem(row.Value), Lines = 12 },
        ];
        return await call.List(
            Rules.Path, columns, "There is no rule, so no message is sent. To add one: nannyctl notification rule set --help");
    }

    private static string TargetsOf(NotificationRule rule) => rule.Targets is [_, ..] some ? string.Join(", ", some) : "all targets";

    private static string WhenWithProblem(RuleView rule) =>
        rule.Problem is { } problem ? $"{WhenAsUnderstood(rule)}. {problem}" : WhenAsUnderstood(rule);

    private static string WhenAsUnderstood(RuleView rule) =>
        rule.Understood is { } times ? $"as a digest: {times.Words} ({times.TimeZone})" : When(rule.Spec);

    private static string When(NotificationRule rule)
    {
        if (rule.Digest is { } time)
        {
            return $"as a digest, {time} {rule.TimeZone}".TrimEnd();
        }

        if (rule.Quiet is true)
        {
            return "at once, if something is down or needs a decision";
        }

        return rule.GroupRecoveries is true ? "at once, with grouped recoveries" : "at once";
    }
}
