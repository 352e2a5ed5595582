using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Notifications;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Ctl.Notifications;

/// <summary><c>nannyctl notification target</c>: where messages go.</summary>
internal static class TargetCommands
{
    private const string Kinds = """
        Create a target, or change the given fields. Each kind needs:
        mail: --to, --smtp-server; for a sign-in also --user and a secret
        proxmox: nothing; with several clusters --to CLUSTER
        ntfy, slack, discord, teams, webhook: an address
        gotify: an address and a secret
        matrix: an address, a secret and --to ROOM
        telegram: a secret and --to CHAT
        sendmail: --to
        With a new address or mail server, give the secret again. It is not kept.
        With a new --fingerprint or --ca-file, give a secret address and the secret again.
        """;

    private static readonly NamedThings Targets = new("target", under: "notifications/");

    private static Column<TargetView>[] Columns =>
    [
        new("name", row => row.Name),
        new("kind", row => row.Spec.Kind),
        new("to") { Value = row => row.Value.Spec.To ?? row.Value.Host, Lines = 2 },
        new("state") { Value = row => State(row.Value.Status), IsState = true },
        new("last_sent", row => row.Status.DeliveredAt) { Time = TimeForm.Minute, Rank = 1 },
        new("last_answer", row => row.Status.Answer) { Lines = 3, Rank = 2 },
        .. DeliveryNotes.Columns,
    ];

    public static Command Build()
    {
        var list = NamedThings.Plain("list", "List the targets, and whether messages reach them. Secrets are never shown.", List);
        var test = Targets.About("test", "Send a test message, and show the target's answer. Exit code 1: it was not delivered.", Test);
        var delete = Targets.Delete();
        delete.Aliases.Add("remove");
        return CommandLine.Group(
            "target", "Targets: where messages go, such as email, ntfy or a chat.",
            NamedThings.With(list, Listing.Option), Set(), test, delete);
    }

    public static async Task<string?> List(Invocation call)
    {
        var targets = await call.List<TargetView>(Targets.Path);
        var listing = Listing.For(call.Parsed);
        var columns = Columns;
        if (listing.IsTable && targets.Values().Any(IsProxmox))
        {
            var clusters = await ClusterNames.Read(call.Server, call.Cancellation);
            columns = [.. Columns.Select(column => column.Name is "to" ? column with { Words = row => To(row.Value, clusters) } : column)];
        }

        listing.Write(columns, targets, "There is no target, so no message is sent. To add one: nannyctl notification target set --help");
        foreach (var note in targets.Values().SelectMany(DeliveryNotes.Of))
        {
            listing.Say(note);
        }

        return null;
    }

    private static Command Set()
    {
        var fields = new BodyOptions();
        fields.Text("--kind", "The kind of target, from the list above.", "KIND", nameof(NotificationTarget.Kind)).CompletionSources.Add(
            "mail", "proxmox", "ntfy", "gotify", "slack", "discord", "teams", "matrix", "telegram", "webhook", "sendmail");
        fields.Text("--to", "Email addresses with commas, a room, a chat or a cluster.", "TO", nameof(NotificationTarget.To));
        fields.Text("--smtp-server", "The mail server, as HOST or HOST:PORT.", "SERVER", nameof(NotificationTarget.Server));
        fields.Text("--security", "For email: starttls, tls or none. Default: by the port.",
            "SECURITY", nameof(NotificationTarget.Security));
        fields.Text("--user", "The user at the email or ntfy server.", "USER", nameof(NotificationTarget.User));
        fields.Text("--from", "The sender of emails.", "ADDRESS", nameof(NotificationTarget.From));
        fields.Text("--template", """A webhook's own JSON, such as '{"key": "{{secret}}", "text": "{{title}}"}'.""",
            "JSON", nameof(NotificationTarget.Template));
        fields.Text("--dashboard", "The address of this server, for links in messages.", "URL", nameof(NotificationTarget.Dashboard));
        (Option Option, string Field)[] kept =
        [
            Kept("--topic", "For Telegram: the number of a forum's topic.", "NUMBER", nameof(NotificationTarget.Topic)),
            Kept("--helo", "For email: the name in the greeting. Default: the server's full name.", "NAME", nameof(NotificationTarget.Helo)),
            Kept("--fingerprint", "Trust only the certificate with this SHA-256 hash.", "HEX", nameof(NotificationTarget.Fingerprint)),
            (AuthorityFile.Option, nameof(NotificationTarget.CaCertificate)),
        ];
        var plain = fields.Text("--address", "The topic, server or webhook. If it is secret, use the next two options.",
            "URL", nameof(NotificationTarget.Url));
        var address = new SecretOptions("address", "the address");
        var secret = new SecretOptions("secret", "the password or token");
        var set = Targets.Set(fields, Save);
        set.Description = Kinds;
        set.Action = new WithoutUrl((AsynchronousCommandLineAction)set.Action!);
        return NamedThings.With(set, address.Variable, address.File, secret.Variable, secret.File, AuthorityFile.Option);

        (Option, string) Kept(string name, string description, string helpName, string field) =>
            (fields.Text(name, description, helpName, field), field);

        async Task<string?> Save(Invocation call, string name, string path, JsonObject stored, bool exists)
        {
            var spec = new Body<NotificationTarget>(stored);

            // The server keeps these two when they are left out.
            var removed = (call.Parsed.GetValue(Targets.Removed) ?? []).Select(field => field.Replace('-', '_')).ToArray();
            if (removed.Any(field => field is "url" or "secret"))
            {
                throw CtlFailure.Usage(
                    "--unset: the address and the secret can only be replaced. To remove one, delete the target and create it again.");
            }

            if (address.Read(call.Parsed) is { } url)
            {
                var isOnce = call.Parsed.GetResult(plain) is null;
                spec[target => target.Url] = isOnce ? url : throw CtlFailure.Usage("Give the address only once.");
            }

            SendOnlyChanges(spec, kept, removed, call.Parsed);
            if (AuthorityFile.Read(call.Parsed) is { } authorities)
            {
                spec[target => target.CaCertificate] = authorities;
            }

            spec[target => target.Secret] = secret.Read(call.Parsed);
            try
            {
                await call.Put<TargetView>(path, spec);
            }
            catch (CtlFailure failure) when (failure.ProblemsOf(nameof(NotificationTarget.Secret)) is { } wrong)
            {
                throw CtlFailure.Usage($"{secret.Variable.Name} or {secret.File.Name}: {string.Join(' ', wrong)}");
            }
            catch (CtlFailure failure) when (failure.ProblemsOf(nameof(NotificationTarget.CaCertificate)) is { } wrong)
            {
                throw CtlFailure.Usage($"{AuthorityFile.Option.Name}: {string.Join(' ', wrong)}");
            }

            return $"{name} is saved. To send a test: nannyctl notification target test {name}";
        }
    }

    // The server knows when these stay: a topic only for the same chat, a fingerprint only for the same host.
    private static void SendOnlyChanges(JsonObject spec, (Option Option, string Field)[] kept, string[] removed, ParseResult parsed)
    {
        foreach (var field in kept.Where(one => parsed.GetResult(one.Option) is null).Select(one => FieldPath.NameOf(one.Field)))
        {
            if (removed.Contains(field))
            {
                spec[field] = string.Empty;
            }
            else
            {
                spec.Remove(field);
            }
        }
    }

    private static async Task<string?> Test(Invocation call, string name, string path)
    {
        var result = (await call.Post<SendResult>($"{path}/test")).Value;
        if (!result.Delivered)
        {
            throw new CtlFailure($"The test did not reach {name}: {result.Answer}");
        }

        if (result.OnlyAccepted is true)
        {
            return $"{name} has accepted the test: {result.Answer}";
        }

        return $"The test reached {name}. It answered: {result.Answer}";
    }

    private static bool IsProxmox(TargetView target) => target.Spec.Kind is "proxmox";

    private static string? To(TargetView target, ClusterNames clusters) =>
        IsProxmox(target) ? clusters.Of(target.Spec.To) : target.Spec.To ?? target.Host;

    private static string State(DeliveryStatus status)
    {
        if (status.FailingSince is not null)
        {
            return "failing";
        }

        return status.DeliveredAt is null ? "no alert sent yet" : "ok";
    }

    /// <summary>The API calls a target's address url. Taken for the server's, that address would be sent this person's token.</summary>
    private sealed class WithoutUrl(AsynchronousCommandLineAction save) : AsynchronousCommandLineAction
    {
        public override Task<int> InvokeAsync(ParseResult parseResult, CancellationToken cancellationToken = default)
        {
            var afterCommand = parseResult.Tokens.SkipWhile(token => token != parseResult.CommandResult.IdentifierToken);
            if (!afterCommand.Any(token => token is { Type: TokenType.Option, Value: "--url" or "--server" }))
            {
                return save.InvokeAsync(parseResult, cancellationToken);
            }

            Console.Error.WriteLine("A target's address is --address, and its mail server is --smtp-server. Nothing was saved.");
            Console.Error.WriteLine("--url and --server name the NannyOrleans server. For that, put them before 'notification'.");
            return Task.FromResult(ExitCodes.Usage);
        }
    }
}
