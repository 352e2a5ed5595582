using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Typos;
using NannyOrleans.Ctl.Updates;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.HeldPackages;

/// <summary><c>nannyctl hold</c> and <c>nannyctl release</c>.</summary>
internal static class HoldCommands
{
    private const string Path = "api/packages/exceptions";

    public static IEnumerable<Command> Build() => [Hold(), Release()];

    private static Command Hold()
    {
        var packages = CommandLine.WithoutOptions(new("PACKAGE")
        {
            Description = "Packages, quoted patterns such as 'postgresql-*', compose:PROJECT/SERVICE or application:NAME. "
                + "Without any: lists held packages.",
            HelpName = "PACKAGE",
            Arity = ArgumentArity.ZeroOrMore,
        });
        packages.CompletionSources.Add(ServerNames.Packages);
        var where = new MachineOptions(isNeeded: false, asOption: true);
        var until = new TimeOption("--until", "Without it, the hold has no end. The last day, or the end", MomentRole.End);
        var reason = new Option<string?>("--reason") { Description = "Why, for others to read.", HelpName = "TEXT" };
        var command = where.AddTo(new("hold", "Hold packages, so that they are not updated. Without arguments: list the holds.")
        {
            packages, until, TimeOption.Zone(), reason, Listing.Option,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            if (parsed.GetValue(packages) is not { Length: > 0 } names)
            {
                if (parsed.GetValue(until) is not null || parsed.GetValue(reason) is not null)
                {
                    throw CtlFailure.Usage("PACKAGE: name the packages to hold. Nothing was held.");
                }

                return await List(server, parsed, where, cancellation);
            }

            var end = until.Read(parsed);
            if (!where.IsGiven(parsed))
            {
                throw CtlFailure.Usage("--on: name the machines, or use --tag or --cluster. --on '*' means all.");
            }

            // A package without a pending update can be held too, so this is only a warning.
            var machines = await where.Read(parsed, server, cancellation);
            await KnownNames.WarnOfPackages(server, [.. names.Select(KnownUpdateSources.ReadHeld)], machines, cancellation);
            return await Several.Do(machines, machine => machine.Name, async machine =>
            {
                var hold = await server.Post<JsonObject>(Path, new JsonObject
                {
                    ["agent_id"] = machine.Id,
                    ["package_names"] = new JsonArray([.. names.Select(name => JsonValue.Create(name))]),
                    ["reason"] = parsed.GetValue(reason),
                    ["expires_at"] = end is null ? null : Times.ForServer(end.At),
                }, cancellation);
                var held = string.Join(", ", hold["package_names"] is null ? names : Names(hold));
                return $"{held} held on {machine.Name}{(end is null ? string.Empty : $" until {end.InWords()}")}.";
            });
        }));
        return command;
    }

    private static Command Release()
    {
        var packages = CommandLine.WithoutOptions(new("PACKAGE")
        {
            Description = "Packages or patterns, as nannyctl hold lists them.",
            HelpName = "PACKAGE",
            Arity = ArgumentArity.OneOrMore,
        });
        packages.CompletionSources.Add(ServerNames.HeldPackages);
        var where = new MachineOptions(isNeeded: false, asOption: true);
        var command = where.AddTo(
            new("release",
                "Release holds, on all machines or some. The packages are updated again.") { packages, Consent.Yes });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Consent.MustBePossible(parsed);
            var all = await Held(server, parsed, where, cancellation);
            var known = all.SelectMany(hold => Names(hold.Row)).ToHashSet();
            string[] names =
                [.. parsed.GetValue(packages)!.Select(name => known.Contains(name) ? name : KnownUpdateSources.ReadHeld(name))];
            var held = all.Where(hold => Names(hold.Row).Intersect(names).Any()).ToArray();
            if (names.FirstOrDefault(name => !held.Any(hold => Names(hold.Row).Contains(name))) is { } unknown)
            {
                throw new CtlFailure(Sentences.Join(
                    $"PACKAGE: '{unknown}' is not held there.", Nearest.Question(unknown, all.SelectMany(hold => Names(hold.Row))),
                    "nannyctl hold lists held packages."));
            }

            var machines = Sentences.Some([.. held.Select(hold => hold.Machine).Distinct()]);
            if (!Consent.IsGiven(parsed, $"Release the hold of {string.Join(", ", names)} on {machines}?"))
            {
                return ExitCodes.Failed;
            }

            return await Several.Do(held, hold => hold.Machine, async hold =>
            {
                var (row, machine) = hold;
                var (path, rest) = ($"{Path}/{Listing.Plain(row["id"])}", Names(row).Except(names).ToArray());
                await (rest.Length is 0
                    ? server.Do(HttpMethod.Delete, path, null, cancellation)
                    : server.Patch<JsonObject>(
                        path, new JsonObject { ["package_names"] = new JsonArray([.. rest.Select(name => JsonValue.Create(name))]) },
                        cancellation));
                return $"{string.Join(", ", Names(row).Intersect(names))} released on {machine}.";
            });
        }));
        return command;
    }

    private static async Task<int> List(NannyServer server, ParseResult parsed, MachineOptions where, CancellationToken cancellation)
    {
        var held = await Held(server, parsed, where, cancellation);
        var names = held.ToDictionary(hold => hold.Row, hold => hold.Machine);
        Listing.For(parsed).Write(
            [
                new("machine", row => names[row]),
                new("packages", row => row["package_names"]) { Lines = 4 },
                new("until", row => row["expires_at"]) { Words = row => Listing.Plain(row["summary"]) ?? EndOf(row), Lines = 6 },
                new("reason", row => row["reason"]) { Rank = 1, Lines = 4 },
                new("by", row => row["created_by"])
                {
                    Words = row => row["summary"] is null ? Listing.Plain(row["created_by"]) : "the server",
                    Rank = 2,
                },
            ],
            [.. held.Select(hold => hold.Row)], "No packages are held.");
        return ExitCodes.Done;
    }

    /// <summary>What holds now, with the machines' names.</summary>
    private static async Task<IReadOnlyList<(JsonObject Row, string Machine)>> Held(
        NannyServer server, ParseResult parsed, MachineOptions where, CancellationToken cancellation)
    {
        var machines = where.IsGiven(parsed)
            ? await where.Read(parsed, server, cancellation)
            : [.. (await server.Get<IReadOnlyList<JsonObject>>("api/agents", cancellation)).Select(row => new Machine(row))];
        var names = machines.ToDictionary(machine => machine.Id, machine => machine.Name);
        foreach (var vm in machines.Where(machine => machine.AgentInside is not null))
        {
            names.TryAdd(vm.AgentInside!, vm.Name); // its holds are those of the machine inside
        }

        return
        [
            .. (await server.Get<IReadOnlyList<JsonObject>>(Path, cancellation)).Where(row => row["expired"]?.GetValue<bool>() is not true)
                .Select(row => (Row: row, Id: Listing.Plain(row["agent_id"])!))
                .Where(hold => !where.IsGiven(parsed) || names.ContainsKey(hold.Id))
                .Select(hold => (hold.Row, names.GetValueOrDefault(hold.Id, hold.Id))),
        ];
    }

    private static string EndOf(JsonObject hold) => Times.Read(hold["expires_at"]) is { } end ? Times.End(end) : "no end date";

    private static IEnumerable<string> Names(JsonObject row) => row["package_names"]!.AsArray().Select(name => Listing.Plain(name)!);
}
