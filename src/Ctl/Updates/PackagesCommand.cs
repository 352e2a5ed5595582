using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;

namespace NannyOrleans.Ctl.Updates;

/// <summary>The search in the installed packages of machines.</summary>
internal static class PackagesCommand
{
    private const string Description = "Find the machines that have a package, or list the packages of one machine.";

    private static readonly Column[] Columns =
    [
        new("machine", row => row["machine"]!["name"]),
        new("package", row => row["package"]!["name"]) { IsWhole = true },
        new("version", row => row["package"]!["version"]) { IsWhole = true },
        new("held", row => row["package"]!["is_held"]) { Words = row => IsHeld(row) ? "held" : null, Rank = 1, IsState = true },
        new("source", row => row["package"]!["source"]) { Rank = 2 },
        new("repository", row => row["package"]!["repository"]) { Rank = 3 },
        new("source_version", row => row["package"]!["source_version"]) { IsInTable = false },
        new("origin", row => row["package"]!["origin"]) { IsInTable = false },
        new("agent_id", row => row["machine"]!["agent_id"]) { IsInTable = false },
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
            var hasFound = answer["found"]!.AsArray().Count > 0;
            var listing = Listing.For(parsed);
            if (!listing.Write(answer))
            {
                listing.Write(Columns, RowsOf(answer), NoneOf(answer, isBelow));
            }

            // A misspelled name would look like a package that is new enough everywhere.
            if (isBelow && !hasFound)
            {
                var bare = package!.Split('<')[0].Trim();
                if ((await Search(server, bare, null, machines, cancellation))["found"]!.AsArray().Count is 0)
                {
                    Sentences.Warn($"No version of {bare} was found at all. Check the name, or try a pattern such as '*{bare}*'.");
                }
            }

            var isWhole = WarnOfGaps(answer);
            return isWhole && !(isBelow && hasFound) ? ExitCodes.Done : ExitCodes.NotAll;
        }));
        return command;
    }

    private static async Task<JsonObject> Search(
        NannyServer server, string? package, string? version, IReadOnlyList<Machine>? machines, CancellationToken cancellation)
    {
        var one = machines is [var only] ? only.Id : null;
        var address = NannyServer.Address("api/installed-packages", ("name", package), ("below", version), ("agent_id", one));
        var answer = await server.Get<JsonObject>(address, cancellation);
        if (machines is null || one is not null)
        {
            return answer;
        }

        var chosen = machines.SelectMany(machine => new[] { machine.Id, machine.AgentInside }).ToHashSet();
        foreach (var found in answer["found"]!.AsArray())
        {
            found!["machines"]!.AsArray().RemoveAll(machine => !IsChosen(machine));
        }

        answer["found"]!.AsArray().RemoveAll(found => found!["machines"]!.AsArray().Count is 0);
        answer["unknown"]!.AsArray().RemoveAll(unknown => !IsChosen(unknown!["machine"]));
        return answer;

        bool IsChosen(JsonNode? machine) => chosen.Contains(Listing.Plain(machine!["agent_id"]));
    }

    private static JsonObject[] RowsOf(JsonObject answer) =>
    [
        .. from found in answer["found"]!.AsArray()
           from machine in found!["machines"]!.AsArray()
           select new JsonObject { ["machine"] = machine!.DeepClone(), ["package"] = found["package"]!.DeepClone() },
    ];

    private static string NoneOf(JsonObject answer, bool isBelow)
    {
        var what = isBelow ? "a lower version" : "such a package";
        var isWhole = answer["unknown"]!.AsArray().Count is 0 && LeftOut(answer) is 0;
        return isWhole ? $"No machine has {what}." : $"No machine is known to have {what}.";
    }

    // On standard error and in every form: a pipe must not hide them. True when there is no gap.
    private static bool WarnOfGaps(JsonObject answer)
    {
        var unknown = answer["unknown"]!.AsArray();
        foreach (var alike in unknown.GroupBy(machine => Listing.Plain(machine!["reason"])))
        {
            string[] names = [.. alike.Select(machine => Listing.Plain(machine!["machine"]!["name"]) ?? string.Empty)];
            Sentences.Warn($"The packages of {Sentences.Some(names)} are not known now. {alike.Key}");
        }

        if (LeftOut(answer) is > 0 and var rows)
        {
            Sentences.Warn($"The answer is too long, and lacks {Sentences.Count(rows, "row")}. Use a more exact name, or name one machine.");
        }

        return unknown.Count is 0 && LeftOut(answer) is 0;
    }

    private static int LeftOut(JsonObject answer) => answer["left_out"]?.GetValue<int>() ?? 0;

    private static bool IsHeld(JsonObject row) => row["package"]!["is_held"]?.GetValue<bool>() is true;
}
