using System.CommandLine;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Updates;

/// <summary>The search in the installed packages of machines.</summary>
internal static class PackagesCommand
{
    private const string Description = "Find the machines that have a package, or list the packages of one machine.";

    private static Column<PackageRow>[] Columns =>
    [
        new("machine", row => row.Machine.Name),
        new("package", row => row.Package.Name) { IsWhole = true },
        new("version", row => row.Package.Version) { IsWhole = true },
        new("held", row => row.Package.IsHeld) { Words = row => row.Value.Package.IsHeld ? "held" : null, Rank = 1, IsState = true },
        new("source", row => row.Package.Source) { Rank = 2 },
        new("repository", row => row.Package.Repository) { Rank = 3 },
        new("source_version", row => row.Package.SourceVersion) { IsInTable = false },
        new("origin", row => row.Package.Origin) { IsInTable = false },
        new("agent_id", row => row.Machine.AgentId) { IsInTable = false },
    ];

    public static Command Build()
    {
        var name = new Argument<string?>("PACKAGE")
        {
            Description = "A package or source package, or a quoted pattern such as 'libssl*'. Without it: all of one machine.",
            HelpName = "PACKAGE",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var below = new Option<string?>("--below")
        {
            Description = "Only versions lower than this one. The exit code is 0 only if no machine has one, and all are known.",
            HelpName = "VERSION",
        };
        var where = new MachineOptions(isNeeded: false, asOption: true);
        var command = where.AddTo(new Command("packages", Description) { name, below });
        command.Options.Add(Listing.Option);
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var package = parsed.GetValue(name);
            var version = parsed.GetValue(below);
            var machines = where.IsGiven(parsed) ? await where.Read(parsed, server, cancellation) : null;
            if (string.IsNullOrWhiteSpace(package) && machines is not [_])
            {
                throw CtlFailure.Usage("PACKAGE: name a package, such as openssl. For all packages, name one machine with --on.");
            }

            // A script's empty variable must not turn the question into another one.
            if (version is not null && string.IsNullOrWhiteSpace(version))
            {
                throw CtlFailure.Usage("--below: name a version, such as 3.5.4.");
            }

            var answer = await Search(server, package, version, machines, cancellation);
            var isBelow = version is not null || package?.Contains('<', StringComparison.Ordinal) is true;
            var hasFound = answer.Value.Found.Count > 0;
            var listing = Listing.For(parsed);
            if (!listing.Write(answer))
            {
                listing.Write(Columns, RowsOf(answer), NoneOf(answer.Value, isBelow));
            }

            // A misspelled name would look like a package that is new enough everywhere.
            if (isBelow && !hasFound)
            {
                var bare = package!.Split('<')[0].Trim();
                if ((await Search(server, bare, null, machines, cancellation)).Value.Found is [])
                {
                    Sentences.Warn($"No version of {bare} was found at all. Check the name, or try a pattern such as '*{bare}*'.");
                }
            }

            var isWhole = WarnOfGaps(answer.Value);
            return isWhole && !(isBelow && hasFound) ? ExitCodes.Done : ExitCodes.NotAll;
        }));
        return command;
    }

    private static async Task<Answer<PackageAnswers>> Search(
        NannyServer server, string? package, string? version, IReadOnlyList<Machine>? machines, CancellationToken cancellation)
    {
        var one = machines is [var only] ? only.Id : null;
        var address = NannyServer.Address("api/installed-packages", ("name", package), ("below", version), ("agent_id", one));
        var answer = await server.Get<PackageAnswers>(address, cancellation);
        if (machines is null || one is not null)
        {
            return answer;
        }

        var chosen = machines.SelectMany(machine => new[] { machine.Id, machine.AgentInside }).ToHashSet();
        foreach (var found in answer.Each(whole => whole.Found))
        {
            found.Keep(package => package.Machines, machine => chosen.Contains(machine.AgentId));
        }

        answer.Keep(whole => whole.Found, package => package.Machines is [_, ..]);
        answer.Keep(whole => whole.Unknown, unknown => chosen.Contains(unknown.Machine.AgentId));
        return answer;
    }

    private static Answer<PackageRow>[] RowsOf(Answer<PackageAnswers> answer) =>
    [
        .. from found in answer.Each(whole => whole.Found)
           from machine in found.Each(package => package.Machines)
           select new Answer<PackageRow>(new Body<PackageRow>([])
           {
               [row => row.Machine] = machine.Document.DeepClone(),
               [row => row.Package] = found[package => package.Package]?.DeepClone(),
           }),
    ];

    private static string NoneOf(PackageAnswers answer, bool isBelow)
    {
        var what = isBelow ? "a lower version" : "such a package";
        var isWhole = answer is { Unknown: [], LeftOut: 0 };
        return isWhole ? $"No machine has {what}." : $"No machine is known to have {what}.";
    }

    // On standard error and in every form: a pipe must not hide them. True when there is no gap.
    private static bool WarnOfGaps(PackageAnswers answer)
    {
        var unknown = answer.Unknown;
        foreach (var alike in unknown.GroupBy(machine => machine.Reason))
        {
            string[] names = [.. alike.Select(one => one.Machine.Name)];
            Sentences.Warn($"The packages of {Sentences.Some(names)} are not known now. {alike.Key}");
        }

        if (answer.LeftOut is > 0 and var rows)
        {
            Sentences.Warn($"The answer is too long, and lacks {Wording.Count(rows, "row")}. Use a more exact name, or one machine.");
        }

        return unknown.Count is 0 && answer.LeftOut is 0;
    }

    private sealed record PackageRow(MachineName Machine, InstalledPackage Package);
}
