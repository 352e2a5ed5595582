using System.CommandLine;
using NannyOrleans.Contracts.People;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl user</c></summary>
internal static class PeopleCommands
{
    private const string Path = "api/people";

    private static Column<PersonView>[] Columns(ClusterNames clusters) =>
    [
        new("name", row => row.UserName),
        new("roles") { Value = row => Roles(row.Value, id => id), Words = row => Roles(row.Value, clusters.Of), Lines = 4 },
        new("disabled", row => row.Disabled) { Words = row => YesOrNo(row.Value.Disabled) },
        new("second_factor", row => row.SecondFactor) { Words = row => YesOrNo(row.Value.SecondFactor), Rank = 1 },
    ];

    public static Command Build()
    {
        var command = CommandLine.Group(
            "user", "List users' accounts and roles, or change them. For administrators.", List(), Add(), Change(), Remove());
        command.Aliases.Add("people");
        return command;
    }

    private static Command List()
    {
        var command = new Command("list", "List accounts and their roles.") { Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var names = await ClusterNames.Read(server, cancellation);
            Listing.For(parsed).Write(Columns(names), await server.List<PersonView>(Path, cancellation), string.Empty);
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
            var person = new PersonRequest { UserName = parsed.GetValue(name), Roles = Read(parsed.GetValue(roles) ?? []) };
            var made = (await server.Post<PersonView>(Path, Body.Of(person), cancellation)).Value;
            Console.WriteLine(Safe.Line($"{made.UserName} can sign in with the password {made.Password}"));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Change()
    {
        var (name, roles) = (Name(known: true), Roles());
        var disabled = new Option<bool?>("--disabled")
        {
            Description = "true: the user can't sign in. false: the user can again.",
            HelpName = "BOOL",
        };
        var password = new Option<bool>("--new-password")
        {
            Description = "Generate a new password, show it once, and end all sign-ins.",
            Arity = ArgumentArity.Zero,
        };
        var noFactor = new Option<bool>("--remove-second-factor")
        {
            Description = "Remove two-factor authentication, for a user who has lost it.",
            Arity = ArgumentArity.Zero,
        };
        var command = new Command("change", "Change an account's roles, password or two-factor authentication, or disable it.")
        {
            name, roles, disabled, password, noFactor,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var change = Body.Of(new PersonRequest
            {
                Roles = parsed.GetValue(roles) is [_, ..] given ? Read(given) : null,
                Disabled = parsed.GetValue(disabled),
            });
            if (parsed.GetValue(password))
            {
                change[person => person.Password] = null;
            }

            if (change.Document.Count is 0 && !parsed.GetValue(noFactor))
            {
                throw CtlFailure.Usage("Name something to change: --role, --disabled, --new-password or --remove-second-factor.");
            }

            if (parsed.GetValue(noFactor))
            {
                await server.Do(HttpMethod.Delete, $"{PathOf(parsed.GetValue(name)!)}/second-factor", null, cancellation);
                Console.WriteLine(Safe.Line($"{parsed.GetValue(name)} has no two-factor authentication now."));
            }

            if (change.Document.Count is 0)
            {
                return ExitCodes.Done;
            }

            var changed = (await server.Patch<PersonView>(PathOf(parsed.GetValue(name)!), change, cancellation)).Value;
            var newPassword = changed.Password is null ? null : $" The new password is {changed.Password}";
            Console.WriteLine(Safe.Line($"{changed.UserName} is changed.{newPassword}"));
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
        var name = new Argument<string>("NAME") { Description = "The name with which the user signs in.", HelpName = "NAME" };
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

    private static RoleRequest[] Read(IEnumerable<string> roles) =>
    [
        .. roles.Select(role => role.Split('@', 2))
            .Select(parts => new RoleRequest { Role = parts[0], Cluster = parts.ElementAtOrDefault(1) }),
    ];

    private static string Roles(PersonView person, Func<string, string> clusterName) =>
        string.Join(", ", person.Roles.Select(role => role.Cluster is null ? role.Role : $"{role.Role}@{clusterName(role.Cluster)}"));

    private static string PathOf(string name) => $"{Path}/{Uri.EscapeDataString(name)}";

    private static string YesOrNo(bool value) => value ? "yes" : "no";
}
