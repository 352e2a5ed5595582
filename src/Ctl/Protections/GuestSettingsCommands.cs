using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Protections;

/// <summary>The commands that say what may run inside guests. Each changes only its own fields.</summary>
internal static class GuestSettingsCommands
{
    /// <summary>Those that have a name of their own.</summary>
    public static Command[] Build() =>
    [
        GuestSettingsDisplay.Build(),
        new("guest-agent", "Check and update VMs through their QEMU guest agent.") { AllowGuestAgent() },
        new("update-commands", "Commands that run in a guest before and after each update.") { SetCommands(), RemoveCommands() },
    ];

    /// <summary>Adds those below <c>nannyctl applications</c>.</summary>
    public static Command AddTo(Command applications)
    {
        Array.ForEach([Allow(), Deny(), Add(), Remove(), Forges(), Registries(), MinimumAge()], applications.Subcommands.Add);
        return applications;
    }

    private static Command Allow() => GuestScope.Command(
        "allow", "Allow helper scripts and your own commands to run as root. Example: nannyctl applications allow --group media",
        scope =>
        {
            if (scope.IsAll)
            {
                throw CtlFailure.Usage("--all: commands can't be allowed for all guests at once. Name a guest, or give --group GROUP.");
            }

            scope.Agree(
                "An update then runs a helper script from the internet, or your own commands, as root. Nobody has signed or checked "
                + "them. Each host must allow it too, with update_commands: true in its agent's config.yml.",
                $"Allow commands for {scope.Name}?");
            scope.Spec[settings => settings.AllowCommands] = true;
            return scope.Save($"Commands are allowed for {scope.Name}.", needsCommands: true);
        },
        Consent.Yes);

    private static Command Deny() => GuestScope.Command(
        "deny", "Let no helper script and no command run, also where a group allows it. Example: nannyctl applications deny shop",
        scope =>
        {
            if (scope.IsAll)
            {
                throw CtlFailure.Usage(
                    "--all: commands are allowed only for single guests and groups. Deny those; nannyctl guest-settings lists them.");
            }

            scope.Spec[settings => settings.AllowCommands] = false;
            return scope.Save($"Commands are not allowed for {scope.Name}.");
        });

    private static Command Add()
    {
        var name = ApplicationName();
        var fields = new BodyOptions();
        fields.Text("--version-command", "The command that prints the installed version.", "COMMAND", nameof(Application.VersionCommand));
        fields.Text("--update-command", "The command that updates it.", "COMMAND", nameof(Application.UpdateCommand));
        fields.Text("--repository", "Where its releases are: OWNER/NAME on GitHub, or an address; '' for none.",
            "ADDRESS", nameof(Application.Repository));
        return fields.AddTo(GuestScope.Command(
            "add",
            "Add an application that a command updates, or change what is given of it. Example: nannyctl applications add pi-hole dns "
            + "--version-command 'pihole -v' --update-command 'pihole -up' --repository pi-hole/pi-hole",
            scope =>
            {
                var typed = scope.Call.Parsed.GetRequiredValue(name);
                var all = ApplicationsOf(scope);
                if (Find(all, typed) is not { } application)
                {
                    application = new Body<Application>([]) { [added => added.Name] = typed };
                    all.Add(application);
                }

                fields.Read(scope.Call.Parsed, application);
                return scope.Save($"Application {typed} is set for {scope.Name}.", needsCommands: true);
            },
            name));
    }

    private static Command Remove()
    {
        var name = ApplicationName();
        return GuestScope.Command(
            "remove", "Remove an application from the settings. It stays installed. Example: nannyctl applications remove pi-hole dns",
            scope =>
            {
                var typed = scope.Call.Parsed.GetRequiredValue(name);
                var all = ApplicationsOf(scope);
                if (Find(all, typed) is { } application)
                {
                    all.Remove(application);
                    return scope.Save($"Application {typed} is removed from the settings of {scope.Name}.");
                }

                if (scope.OriginOf($"applications.{typed}") is { } wider)
                {
                    throw new CtlFailure($"{typed} is set for {GuestScope.Words(wider)}, not for {scope.Name} alone. Remove it there.");
                }

                var cure = Spelling.Cure(typed, all.OfType<JsonObject>().Select(NameOf));
                throw new CtlFailure($"No application {typed} is set for {scope.Name}. {cure}");
            },
            name);
    }

    private static Command Forges()
    {
        var state = Choice("STATE", "on or off.", "on", "off");
        return GuestScope.Command(
            "forges", "Ask forges, such as GitHub, for the newest versions of applications. Example: nannyctl applications forges on --all",
            scope =>
            {
                var isOn = IsOn(scope, state, "forges");
                if (isOn)
                {
                    scope.Agree(
                        "The server then asks each repository once a day. A forge sees the server's address, and what you run.",
                        $"Ask forges for {scope.Name}?");
                }

                scope.Spec[settings => settings.AskForges] = isOn;
                return scope.Save($"Forges are {(isOn ? "asked" : "not asked")} for {scope.Name}.");
            },
            state, Consent.Yes);
    }

    private static Command Registries()
    {
        var state = Choice("STATE", "on or off.", "on", "off");
        return GuestScope.Command(
            "registries", "Ask registries, such as Docker Hub, for newer images. Example: nannyctl applications registries off --all",
            scope =>
            {
                var isOn = IsOn(scope, state, "registries");
                scope.Spec[settings => settings.AskRegistries] = isOn;
                if (isOn)
                {
                    return scope.Save($"Registries are asked for {scope.Name}.");
                }

                return scope.Save($"Registries are not asked for {scope.Name}. Images there are not updated, and show as not checked.");
            },
            state);
    }

    private static Command MinimumAge()
    {
        var days = new Argument<int>("DAYS") { Description = "0 to 90. With 0, they are installed in the next run.", HelpName = "DAYS" };
        return GuestScope.Command(
            "minimum-age", "Make schedules wait for new images and applications. Example: nannyctl applications minimum-age 3 --all",
            scope =>
            {
                var wait = scope.Call.Parsed.GetRequiredValue(days);
                scope.Spec[settings => settings.MinimumAgeDays] = wait;
                return scope.Save($"For {scope.Name}, schedules wait {Wording.Count(wait, "day")} before they install a new version.");
            },
            days);
    }

    private static bool IsOn(GuestScope scope, Argument<string> state, string command)
    {
        var isOn = Switches.Read(scope.Call.Parsed.GetRequiredValue(state));
        if (isOn.Problem is not null)
        {
            throw CtlFailure.Usage($"STATE must be on or off, before the guest. Example: nannyctl applications {command} on shop");
        }

        return isOn.Value;
    }

    private static Command AllowGuestAgent()
    {
        var use = Choice("USE", "checks, updates (which includes checks), or off.", "checks", "updates", "off");
        return GuestScope.Command(
            "allow", "Say what may be done through the guest agent. Example: nannyctl guest-agent allow checks --all",
            scope =>
            {
                var typed = scope.Call.Parsed.GetRequiredValue(use).Trim().ToLowerInvariant();
                var (word, meaning) = typed switch
                {
                    "checks" or "check" => ("checks", "A check refreshes the package lists, and installs nothing."),
                    "updates" or "update" => ("updates", "Schedules then update these VMs too. An agent inside a VM is the safer way."),
                    "off" or "none" or "nothing" => ("off", null),
                    _ => throw CtlFailure.Usage("USE must be checks, updates or off, before the VM: nannyctl guest-agent allow checks 200"),
                };
                scope.Spec[settings => settings.GuestAgent] = word;
                if (meaning is null)
                {
                    return scope.Save($"The guest agent is not used for {scope.Name}.");
                }

                scope.Agree(
                    $"Scripts then run as root in a VM, through its QEMU guest agent. {meaning}", $"Allow {word} for {scope.Name}?");
                return scope.Save($"The guest agent is used for {word} for {scope.Name}.");
            },
            use, Consent.Yes);
    }

    private static Command SetCommands()
    {
        var fields = new BodyOptions();
        foreach (var when in GuestScope.Moments)
        {
            fields.Text($"--{when}", $"The command {when} each update. It runs as root in the guest.",
                "COMMAND", when, nameof(UpdateCommand.Command));
            fields.Seconds($"--{when}-timeout", "How long it may run, such as 90s or 10m. Default: 5m.",
                when, nameof(UpdateCommand.TimeoutSeconds));
            fields.Text($"--{when}-failure", "What its failure does to the update: fail (default) or warn.",
                "WHAT", when, nameof(UpdateCommand.OnFailure))
                .CompletionSources.Add("fail", "warn");
        }

        return fields.AddTo(GuestScope.Command(
            "set",
            "Set the commands, or change what is given of them. Example: nannyctl update-commands set shop "
            + "--before 'systemctl stop queue' --after 'systemctl start queue'",
            scope =>
            {
                if (fields.Read(scope.Call.Parsed).Count is 0)
                {
                    throw CtlFailure.Usage("Give --before COMMAND, --after COMMAND, or both.");
                }

                // The two are a pair: one of its own takes the place of both that it had from a wider scope.
                var hasOwn = GuestScope.Moments.Any(scope.Spec.Document.ContainsKey);
                var inherited = hasOwn ? null : GuestScope.Moments.Select(scope.OriginOf).OfType<string>().FirstOrDefault();
                fields.Read(scope.Call.Parsed, scope.Spec);
                var instead = inherited is null ? null : $"Those of {GuestScope.Words(inherited)} do not run there any more.";
                return scope.Save(Sentences.Join($"The commands are set for {scope.Name}.", instead), needsCommands: true);
            }));
    }

    private static Command RemoveCommands()
    {
        Option<bool>[] only =
        [
            .. GuestScope.Moments.Select(when =>
                new Option<bool>($"--{when}") { Description = $"Only the one {when} it.", Arity = ArgumentArity.Zero }),
        ];
        return GuestScope.Command(
            "remove", "Remove the commands around an update. Example: nannyctl update-commands remove shop",
            scope =>
            {
                string[] named = [.. GuestScope.Moments.Where((_, at) => scope.Call.Parsed.GetValue(only[at]))];
                string[] present = [.. (named is [] ? GuestScope.Moments : named).Where(scope.Spec.Document.ContainsKey)];
                if (present is [])
                {
                    return Task.FromResult<string?>($"No such command is set for {scope.Name} itself. Nothing was changed.");
                }

                Array.ForEach(present, when => scope.Spec.Document.Remove(when));
                return scope.Save($"No command {string.Join(" or ", present)} an update is set for {scope.Name} any more.");
            },
            only);
    }

    private static Argument<string> ApplicationName() => new("NAME") { Description = "The application's name.", HelpName = "NAME" };

    private static Argument<string> Choice(string name, string description, params string[] words)
    {
        var argument = new Argument<string>(name) { Description = description, HelpName = name };
        argument.CompletionSources.Add(words);
        return argument;
    }

    private static JsonArray ApplicationsOf(GuestScope scope) =>
        (scope.Spec[settings => settings.Applications] ??= new JsonArray()).AsArray();

    private static string NameOf(JsonObject application) => new Answer<Application>(application).Value.Name;

    // Lists write its name with its source.
    private static JsonObject? Find(JsonArray applications, string typed)
    {
        var name = typed.Split($"{UpdateSourceList.OfGuestSettings.Name}:")[^1];
        return applications.OfType<JsonObject>()
            .FirstOrDefault(known => string.Equals(NameOf(known), name, StringComparison.OrdinalIgnoreCase));
    }
}
