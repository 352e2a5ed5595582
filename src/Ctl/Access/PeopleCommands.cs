using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl people</c></summary>
internal static class PeopleCommands
{
    private const string Path = "api/people";

    private static readonly Column[] Columns =
    [
        new("name", row => row["user_name"]),
        new("roles", row => new JsonArray([.. row["roles"]!.AsArray().Select(role => JsonValue.Create(Role(role!)))])) { Lines = 4 },
        new("disabled", row => row["disabled"]) { Words = row => YesOrNo(row["disabled"]) },
        new("second_factor", row => row["second_factor"]) { Words = row => YesOrNo(row["second_factor"]), Rank = 1 },
    ];

    public static Command Build() =>
        CommandLine.Group(
            "people", "List people's accounts and roles, or change them. For administrators.", List(), Add(), Change(), Remove());

    private static Command List()
    {
        var command = new Command("list", "List accounts and their roles.") { Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var names = await ClusterNames.Read(server, cancellation);
            var people = await server.Get<IReadOnlyList<JsonObject>>(Path, cancellation);
            var listing = Listing.For(parsed);
            if (listing.IsTable)
            {
                foreach (var role in people.SelectMany(person => person["roles"]!.AsArray()).Where(role => role!["cluster"] is not null))
                {
                    role!["cluster"] = names.Of(role["cluster"]);
                }
            }

            listing.Write(Columns, people, string.Empty);
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Add()
    {
        var (name, roles) = (Name(known: false), Roles());
        var command = new Command("add", "Create an account. Its password is generated and shown once.") { name, roles };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var made = await server.Post<JsonObject>(Path,
                new JsonObject { ["user_name"] = parsed.GetValue(name), ["roles"] = Read(parsed.GetValue(roles) ?? []) }, cancellation);
            Console.WriteLine(
                Safe.Line($"{Listing.Plain(made["user_name"])} can sign in with the password {Listing.Plain(made["password"])}"));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Change()
    {
        var (name, roles) = (Name(known: true), Roles());
        var disabled = new Option<bool?>("--disabled")
        {
            Description = "true: the person can't sign in. false: the person can again.",
            HelpName = "BOOL",
        };
        var password = new Option<bool>("--new-password")
        {
            Description = "Generate a new password, show it once, and end all sign-ins.",
            Arity = ArgumentArity.Zero,
        };
        var noFactor = new Option<bool>("--remove-second-factor")
        {
            Description = "Remove the second factor, for a person who has lost it.",
            Arity = ArgumentArity.Zero,
        };
        var command = new Command("change", "Change an account's roles, password or second factor, or disable it.")
        {
            name, roles, disabled, password, noFactor,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var change = new JsonObject();
            if (parsed.GetValue(roles) is { Length: > 0 } given)
            {
                change["roles"] = Read(given);
            }

            if (parsed.GetValue(disabled) is { } off)
            {
                change["disabled"] = off;
            }

            if (parsed.GetValue(password))
            {
                change["password"] = null;
            }

            if (change.Count is 0 && !parsed.GetValue(noFactor))
            {
                throw CtlFailure.Usage("Name something to change: --role, --disabled, --new-password or --remove-second-factor.");
            }

            if (parsed.GetValue(noFactor))
            {
                await server.Do(HttpMethod.Delete, $"{PathOf(parsed.GetValue(name)!)}/second-factor", null, cancellation);
                Console.WriteLine(Safe.Line($"{parsed.GetValue(name)} has no second factor now."));
            }

            if (change.Count is 0)
            {
                return ExitCodes.Done;
            }

            var changed = await server.Patch<JsonObject>(PathOf(parsed.GetValue(name)!), change, cancellation);
            Console.WriteLine(Safe.Line($"{Listing.Plain(changed["user_name"])} is changed.{(Listing.Plain(changed["password"]) is { } made ? $" The new password is {made}" : string.Empty)}"));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Remove()
    {
        var name = Name(known: true);
        var command = new Command("remove", "Delete an account. Its entries stay in the audit log.") { name, Consent.Yes };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            if (!Consent.IsGiven(parsed, $"Delete the account {parsed.GetValue(name)}?"))
            {
                return ExitCodes.Failed;
            }

            await server.Do(HttpMethod.Delete, PathOf(parsed.GetValue(name)!), null, cancellation);
            Console.WriteLine(Safe.Line($"{parsed.GetValue(name)} is deleted."));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Argument<string> Name(bool known)
    {
        var name = new Argument<string>("NAME") { Description = "The name with which the person signs in.", HelpName = "NAME" };
        if (known)
        {
            name.CompletionSources.Add(ServerNames.People);
        }

        return name;
    }

    private static Option<string[]> Roles() => new("--role")
    {
        Description = "viewer, operator, approver, supervisor or administrator; for one cluster with its name, such as operator@lab. May be repeated; replaces all roles.",
        HelpName = "ROLE",
    };

    private static JsonArray Read(IEnumerable<string> roles) =>
        [.. roles.Select(role => role.Split('@', 2) is [var name, var cluster]
            ? new JsonObject { ["role"] = name, ["cluster"] = cluster }
            : new JsonObject { ["role"] = role })];

    private static string Role(JsonNode role) =>
        $"{Listing.Plain(role["role"])}{(role["cluster"] is { } cluster ? $"@{Listing.Plain(cluster)}" : string.Empty)}";

    private static string PathOf(string name) => $"{Path}/{Uri.EscapeDataString(name)}";

    private static string YesOrNo(JsonNode? value) => value?.GetValue<bool>() is true ? "yes" : "no";
}
