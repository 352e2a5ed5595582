using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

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

    private static readonly Column[] Columns =
    [
        Column.Of("name"), Column.OfSpec("kind"),
        new("to", row => row["spec"]!["to"] ?? row["host"]) { Lines = 2 },
        new("state", row => State(row["status"])) { IsState = true },
        new("last_sent", row => row["status"]?["delivered_at"]) { Time = TimeForm.Minute, Rank = 1 },
        new("last_answer", row => row["status"]?["answer"]) { Lines = 3, Rank = 2 },
        .. DeliveryNotes.Columns,
    ];

    public static Command Build()
    {
        var list = NamedThings.Plain("list", "List the targets, and whether messages reach them. Secrets are never shown.", List);
        var test = Targets.About("test", "Send a test message, and show the target's answer. Exit code 1: it was not delivered.", Test);
        var delete = Targets.Delete();
        delete.Aliases.Add("remove");
        return CommandLine.Group(
            "target", "Targets: where messages go, such as mail, ntfy or a chat.",
            NamedThings.With(list, Listing.Option), Set(), test, delete);
    }

    public static async Task<string?> List(Invocation call)
    {
        var targets = await call.Get<JsonObject[]>(Targets.Path);
        var listing = Listing.For(call.Parsed);
        var columns = Columns;
        if (listing.IsTable && targets.Any(IsProxmox))
        {
            var clusters = await ClusterNames.Read(call.Server, call.Cancellation);
            columns = [.. Columns.Select(column => column.Name is "to" ? column with { Words = row => To(row, clusters) } : column)];
        }

        listing.Write(columns, targets, "There is no target, so no message is sent. To add one: nannyctl notification target set --help");
        foreach (var note in targets.SelectMany(DeliveryNotes.Of))
        {
            listing.Say(note);
        }

        return null;
    }

    private static Command Set()
    {
        var fields = new BodyOptions();
        fields.Text("--kind", "The kind of target, from the list above.", "KIND", "kind").CompletionSources.Add(
            "mail", "proxmox", "ntfy", "gotify", "slack", "discord", "teams", "matrix", "telegram", "webhook", "sendmail");
        fields.Text("--to", "Mail addresses with commas, a room, a chat or a cluster.", "TO", "to");
        fields.Text("--smtp-server", "The mail server, as HOST or HOST:PORT.", "SERVER", "server");
        fields.Text("--security", "For mail: starttls, tls or none. Default: by the port.", "SECURITY", "security");
        fields.Text("--user", "The user at the mail or ntfy server.", "USER", "user");
        fields.Text("--from", "The sender of mails.", "ADDRESS", "from");
        fields.Text("--template", """A webhook's own JSON, such as '{"key": "{{secret}}", "text": "{{title}}"}'.""", "JSON", "template");
        fields.Text("--dashboard", "The address of this server, for links in messages.", "URL", "dashboard");
        var kept = new Dictionary<string, Option>
        {
            ["topic"] = fields.Text("--topic", "For Telegram: the number of a forum's topic.", "NUMBER", "topic"),
            ["helo"] = fields.Text("--helo", "For mail: the name in the greeting. Default: the server's full name.", "NAME", "helo"),
            ["fingerprint"] = fields.Text("--fingerprint", "Trust only the certificate with this SHA-256 hash.", "HEX", "fingerprint"),
            ["ca_certificate"] = AuthorityFile.Option,
        };
        var plain = fields.Text("--address", "The topic, server or webhook. If it is secret, use the next two options.", "URL", "url");
        var address = new SecretOptions("address", "the address");
        var secret = new SecretOptions("secret", "the password or token");
        var set = Targets.Set(fields, Save);
        set.Description = Kinds;
        set.Action = new WithoutUrl((AsynchronousCommandLineAction)set.Action!);
        return NamedThings.With(set, address.Variable, address.File, secret.Variable, secret.File, AuthorityFile.Option);

        async Task<string?> Save(Invocation call, string name, string path, JsonObject spec, bool exists)
        {
            // The server keeps these two when they are left out.
            var removed = (call.Parsed.GetValue(Targets.Removed) ?? []).Select(field => field.Replace('-', '_')).ToArray();
            if (removed.Any(field => field is "url" or "secret"))
            {
                throw CtlFailure.Usage(
                    "--unset: the address and the secret can only be replaced. To remove one, delete the target and create it again.");
            }

            if (address.Read(call.Parsed) is { } url)
            {
                spec["url"] = call.Parsed.GetResult(plain) is null ? url : throw CtlFailure.Usage("Give the address only once.");
            }

            SendOnlyChanges(spec, kept, removed, call.Parsed);
            if (AuthorityFile.Read(call.Parsed) is { } authorities)
            {
                spec["ca_certificate"] = authorities;
            }

            spec["secret"] = secret.Read(call.Parsed);
            try
            {
                await call.Put(path, spec);
            }
            catch (CtlFailure failure) when (failure.Fields?.GetValueOrDefault("secret") is { } wrong)
            {
                throw CtlFailure.Usage($"{secret.Variable.Name} or {secret.File.Name}: {string.Join(' ', wrong)}");
            }
            catch (CtlFailure failure) when (failure.Fields?.GetValueOrDefault("ca_certificate") is { } wrong)
            {
                throw CtlFailure.Usage($"{AuthorityFile.Option.Name}: {string.Join(' ', wrong)}");
            }

            return $"{name} is saved. To send a test: nannyctl notification target test {name}";
        }
    }

    // The server knows when these stay: a topic only for the same chat, a fingerprint only for the same host.
    private static void SendOnlyChanges(JsonObject spec, Dictionary<string, Option> kept, string[] removed, ParseResult parsed)
    {
        foreach (var (field, _) in kept.Where(field => parsed.GetResult(field.Value) is null))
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
        var result = await call.Post($"{path}/test");
        if (result["delivered"]?.GetValue<bool>() is not true)
        {
            throw new CtlFailure($"The test did not reach {name}: {result["answer"]}");
        }

        if (result["only_accepted"]?.GetValue<bool>() is true)
        {
            return $"{name} has accepted the test: {result["answer"]}";
        }

        return $"The test reached {name}. It answered: {result["answer"]}";
    }

    private static bool IsProxmox(JsonObject target) => Listing.Plain(target["spec"]!["kind"]) is "proxmox";

    private static string? To(JsonObject target, ClusterNames clusters) => IsProxmox(target)
        ? clusters.Of(target["spec"]!["to"])
        : Listing.Plain(target["spec"]!["to"] ?? target["host"]);

    private static string State(JsonNode? status)
    {
        if (status?["failing_since"] is not null)
        {
            return "failing";
        }

        return status?["delivered_at"] is null ? "no alert sent yet" : "ok";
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
