using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl guest-settings</c>.</summary>
internal static class GuestSettingsDisplay
{
    private const string None = "No guest settings. Nothing is allowed. See nannyctl applications --help and nannyctl guest-agent --help.";

    private static readonly string[] Switches = ["guest_agent", "allow_commands", "ask_forges", "ask_registries"];
    private static readonly string[] Times = ["before", "after"];

    // A list has no commands: they may have passwords in them.
    private static readonly Column[] OfList =
    [
        Column.Of("name") with { Words = GuestScope.NameOf },
        Column.OfSpec("guest_agent"),
        Column.OfSpec("allow_commands"),
        Column.OfSpec("ask_forges"),
        new("applications", row => new JsonArray([.. Applications(row["spec"]).Select(known => known["name"]!.DeepClone())])),
        new("commands", row => string.Join(", ", Times.Where(row["spec"]!.AsObject().ContainsKey))),
        Column.Of("scope", 2),
        Column.OfSpec("ask_registries"),
    ];

    private static readonly Column[] OfOne = [Column.Of("setting"), Column.Of("value") with { Lines = 8 }, Column.Of("from")];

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
        const string Fields = "guest-agent, allow-commands, ask-forges or ask-registries";
        var only = new Option<string?>("--only") { Description = $"Only {Fields}.", HelpName = "FIELD" };
        only.CompletionSources.Add([.. Switches.Select(field => field.Replace('_', '-'))]);
        return GuestScope.Command(
            "delete", "Remove own settings, so that the wider ones hold. Example: nannyctl guest-settings delete shop",
            async scope =>
            {
                var field = scope.Call.Parsed.GetValue(only)?.Replace('-', '_');
                if (field is not null && !Switches.Contains(field))
                {
                    throw CtlFailure.Usage($"--only must be {Fields}.");
                }

                scope.Agree("What a group allows, or what is allowed for all guests, then holds.", $"Remove this from {scope.Name}?");
                if (field is null)
                {
                    // Where there were none, the server says so.
                    await scope.Call.Server.Do(HttpMethod.Delete, scope.Path, null, scope.Call.Cancellation);
                    return scope.Spec.Count is 0 ? null : $"The settings of {scope.Name} are removed.";
                }

                scope.Spec[field] = null; // a newer field that is only left out may stay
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

        var effect = scope.View["effective"];
        var settings = effect?["settings"] ?? scope.Spec;
        var rows = new List<JsonObject>();
        foreach (var field in Switches.Where(field => field is not "guest_agent" || Listing.Plain(effect?["kind"]) is null or "vm"))
        {
            var unset = field switch
            {
                "guest_agent" => "off",
                "ask_registries" => "true",
                _ => "false",
            };
            Row(field, field, Listing.Plain(settings[field]) ?? (effect is null ? null : unset));
        }

        foreach (var when in Times.Where(when => settings[when] is not null))
        {
            var command = settings[when]!;
            Row(when, when, $"{command["command"]}");
            Row(when, $"{when}: limit", $"{command["timeout_seconds"] ?? 300} s");
            Row(when, $"{when}: failure", $"{command["on_failure"] ?? "fail"}");
        }

        foreach (var application in Applications(settings))
        {
            foreach (var (field, value) in application.Where(part => part.Key is not "name"))
            {
                Row($"applications.{application["name"]}", $"{application["name"]}: {field}", Listing.Plain(value));
            }
        }

        listing.Write(OfOne, rows, none: null);
        if (effect is not null)
        {
            listing.Say(Listing.Plain(effect["agent_problem"]) ?? "Its agent allows commands.");
        }

        scope.Warnings.ToList().ForEach(Sentences.Warn);
        return Task.FromResult<string?>(null);

        void Row(string field, string setting, string? value)
        {
            var from = Listing.Plain(effect?["from"]?[field]);
            if (from == Listing.Plain(scope.View["scope"]) || (effect is null && value is not null))
            {
                from = scope.Name;
            }

            rows.Add(new() { ["setting"] = setting, ["value"] = value, ["from"] = from is null ? "not set" : GuestScope.Words(from) });
        }
    }

    private static IEnumerable<JsonObject> Applications(JsonNode? settings) =>
        (settings?["applications"] as JsonArray ?? []).OfType<JsonObject>();
}
