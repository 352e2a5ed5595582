using System.CommandLine;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl guest-settings</c>.</summary>
internal static class GuestSettingsDisplay
{
    private const string None = "No guest settings. Nothing is allowed. See nannyctl applications --help and nannyctl guest-agent --help.";

    // Each with the value that holds where no scope sets it.
    private static readonly (string Field, string Unset)[] Switches =
    [
        (FieldPath.NameOf(nameof(GuestSettings.GuestAgent)), "off"),
        (FieldPath.NameOf(nameof(GuestSettings.AllowCommands)), "false"),
        (FieldPath.NameOf(nameof(GuestSettings.AskForges)), "false"),
        (FieldPath.NameOf(nameof(GuestSettings.AskRegistries)), "true"),
        (FieldPath.NameOf(nameof(GuestSettings.MinimumAgeDays)), "0"),
    ];

    // A list has no commands: they may have passwords in them.
    private static Column<GuestSettingsView>[] OfList =>
    [
        new("name", row => row.Name) { Words = GuestScope.NameOf },
        new("guest_agent", row => row.Spec.GuestAgent),
        new("allow_commands", row => row.Spec.AllowCommands),
        new("ask_forges", row => row.Spec.AskForges),
        new("applications") { Value = row => Body.List((row.Value.Spec.Applications ?? []).Select(known => known.Name)) },
        new("commands") { Value = row => Body.List(GuestScope.Moments.Where(row[view => view.Spec]!.AsObject().ContainsKey)) },
        new("scope", row => row.Scope) { Rank = 2 },
        new("ask_registries", row => row.Spec.AskRegistries),
    ];

    private static Column<Setting>[] OfOne =>
        [new("setting", row => row.Name), new("value", row => row.Value) { Lines = 8 }, new("from", row => row.From)];

    public static Command Build() => CommandLine.Group(
        "guest-settings", "What may run inside guests: the guest agent, applications, and commands around an update.",
        NamedThings.With(
            NamedThings.Plain("list", "List the guests and groups that have settings.", call => call.List(GuestScope.Route, OfList, None)),
            Listing.Option),
        GuestScope.Command(
            "show", "Show what holds for a guest, and where each value comes from. Example: nannyctl guest-settings show shop",
            Show, Listing.Option),
        Reset());

    private static Command Reset()
    {
        const string Fields = "guest-agent, allow-commands, ask-forges, ask-registries or minimum-age-days";
        var only = new Option<string?>("--only") { Description = $"Only {Fields}.", HelpName = "FIELD" };
        only.CompletionSources.Add([.. Switches.Select(one => one.Field.Replace('_', '-'))]);
        return GuestScope.Command(
            "delete", "Remove own settings, so that the wider ones hold. Example: nannyctl guest-settings delete shop",
            async scope =>
            {
                var field = scope.Call.Parsed.GetValue(only)?.Replace('-', '_');
                if (field is not null && !Switches.Any(one => one.Field == field))
                {
                    throw CtlFailure.Usage($"--only must be {Fields}.");
                }

                scope.Agree("What a group allows, or what is allowed for all guests, then holds.", $"Remove this from {scope.Name}?");
                if (field is null)
                {
                    // Where there were none, the server says so.
                    await scope.Call.Server.Do(HttpMethod.Delete, scope.Path, null, scope.Call.Cancellation);
                    return scope.Spec.Document.Count is 0 ? null : $"The settings of {scope.Name} are removed.";
                }

                scope.Spec.Document[field] = null; // a newer field that is only left out may stay
                return await scope.Save($"{field} is removed from the settings of {scope.Name}.");
            },
            only, Consent.Yes);
    }

    private static Task<string?> Show(GuestScope scope)
    {
        var listing = Listing.For(scope.Call.Parsed);
        if (listing.Write(scope.View))
        {
            return Task.FromResult<string?>(null);
        }

        var effect = scope.View.Value.Effective;
        var settings = scope.View.Part(view => view.Effective!.Settings) ?? new(scope.Spec);
        var rows = new List<Answer<Setting>>();
        var ofVms = FieldPath.NameOf(nameof(GuestSettings.GuestAgent));
        foreach (var (field, unset) in Switches.Where(one => one.Field != ofVms || effect?.Kind is null or "vm"))
        {
            Row(field, field, Listing.Plain(settings.Document[field]) ?? (effect is null ? null : unset));
        }

        foreach (var when in GuestScope.Moments.Where(when => settings.Document[when] is not null))
        {
            var command = new Answer<UpdateCommand>(settings.Document[when]!.AsObject());
            Row(when, when, command.Value.Command);
            Row(when, $"{when}: limit", $"{command.Value.TimeoutSeconds ?? 300} s");
            Row(when, $"{when}: failure", command.Text(row => row.OnFailure) ?? "fail");
        }

        foreach (var application in settings.Each(all => all.Applications))
        {
            var name = application.Value.Name;
            foreach (var (field, value) in application.Document.Where(part => part.Key != FieldPath.NameOf(nameof(Application.Name))))
            {
                Row($"applications.{name}", $"{name}: {field}", Listing.Plain(value));
            }
        }

        listing.Write(OfOne, rows, none: null);
        if (effect is not null)
        {
            listing.Say(effect.AgentProblem ?? "Its agent allows commands.");
        }

        scope.Warnings.ToList().ForEach(Sentences.Warn);
        return Task.FromResult<string?>(null);

        void Row(string field, string setting, string? value)
        {
            var from = scope.OriginOf(field);
            if (from == scope.View.Value.Scope || (effect is null && value is not null))
            {
                from = scope.Name;
            }

            rows.Add(Answer.Of(new Setting(setting, value, from is null ? "not set" : GuestScope.Words(from))));
        }
    }

    private sealed record Setting(string Name, string? Value, string From);
}
