using System.CommandLine;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Typos;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.HeldPackages;

/// <summary><c>nannyctl hold</c> and <c>nannyctl release</c>.</summary>
internal static class HoldCommands
{
    private const string Path = "api/packages/exceptions";

    public static IEnumerable<Command> Build() => [Hold(), Release()];

    /// <summary>Releases the next release of some machines from the holds that the server has made. A person's holds stay.</summary>
    public static async Task ReleaseUpgradeHolds(NannyServer server, IReadOnlyList<Machine> machines, CancellationToken cancellation)
    {
        var names = machines.ToDictionary(machine => machine.Id, machine => machine.Name);
        foreach (var hold in await server.List<HoldView>(Path, cancellation))
        {
            if (hold.Value.OfRollback && Names(hold).Contains(ReleaseStep.Item) && names.TryGetValue(hold.Value.AgentId, out var name))
            {
                await TakeOut(server, hold, [ReleaseStep.Item], cancellation);
                Console.Error.WriteLine(Safe.Line($"{ReleaseStep.Item} released on {name}."));
            }
        }
    }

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
            await KnownNames.WarnOfPackages(server, [.. names.Select(SourcePatterns.Read)], machines, cancellation);
            return await Several.Do(machines, machine => machine.Name, async machine =>
            {
                var request = new Body<HoldRequest>([])
                {
                    [body => body.AgentId] = machine.Id,
                    [body => body.PackageNames] = Body.List(names),
                    [body => body.Reason] = parsed.GetValue(reason),
                    [body => body.ExpiresAt] = end is null ? null : Times.ForServer(end.At),
                };
                var hold = await server.Post<HoldView>(Path, request, cancellation);
                var held = string.Join(", ", Names(hold));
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
                [.. parsed.GetValue(packages)!.Select(name => known.Contains(name) ? name : SourcePatterns.Read(name))];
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
                await TakeOut(server, row, names, cancellation);
                return $"{string.Join(", ", Names(row).Intersect(names))} released on {machine}.";
            });
        }));
        return command;
    }

    private static Task TakeOut(NannyServer server, Answer<HoldView> hold, string[] names, CancellationToken cancellation)
    {
        var path = $"{Path}/{hold.Value.Id}";
        var rest = Names(hold).Except(names).ToArray();
        if (rest is [])
        {
            return server.Do(HttpMethod.Delete, path, null, cancellation);
        }

        var change = new Body<HoldRequest>([]) { [body => body.PackageNames] = Body.List(rest) };
        return server.Patch<HoldView>(path, change, cancellation);
    }

    private static async Task<int> List(NannyServer server, ParseResult parsed, MachineOptions where, CancellationToken cancellation)
    {
        var held = await Held(server, parsed, where, cancellation);
        var names = held.ToDictionary(hold => hold.Row, hold => hold.Machine);
        Column<HoldView>[] columns =
        [
            new("machine") { Value = row => names[row] },
            new("packages", row => row.PackageNames) { Lines = 4 },
            new("until", row => row.ExpiresAt) { Words = row => row.Value.Summary ?? EndOf(row.Value), Lines = 6 },
            new("reason", row => row.Reason) { Rank = 1, Lines = 4 },
            new("by", row => row.CreatedBy) { Words = row => row.Value.Summary is null ? row.Value.CreatedBy : "the server", Rank = 2 },
        ];
        Listing.For(parsed).Write(columns, [.. held.Select(hold => hold.Row)], "No packages are held.");
        return ExitCodes.Done;
    }

    /// <summary>What holds now, with the machines' names.</summary>
    private static async Task<IReadOnlyList<(Answer<HoldView> Row, string Machine)>> Held(
        NannyServer server, ParseResult parsed, MachineOptions where, CancellationToken cancellation)
    {
        var machines = where.IsGiven(parsed)
            ? await where.Read(parsed, server, cancellation)
            : Machine.All(await server.List<AgentRow>("api/agents", cancellation));
        var names = machines.ToDictionary(machine => machine.Id, machine => machine.Name);
        foreach (var vm in machines.Where(machine => machine.AgentInside is not null))
        {
            names.TryAdd(vm.AgentInside!, vm.Name); // its holds are those of the machine inside
        }

        return
        [
            .. (await server.List<HoldView>(Path, cancellation)).Where(row => !row.Value.Expired)
                .Select(row => (Row: row, Id: row.Value.AgentId))
                .Where(hold => !where.IsGiven(parsed) || names.ContainsKey(hold.Id))
                .Select(hold => (hold.Row, names.GetValueOrDefault(hold.Id, hold.Id))),
        ];
    }

    private static string EndOf(HoldView hold) => hold.ExpiresAt is { } end ? Times.End(end) : "no end date";

    private static IReadOnlyList<string> Names(Answer<HoldView> hold) => hold.Value.PackageNames;
}
