using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Vulnerabilities;

/// <summary><c>nannyctl risk</c></summary>
internal static class RiskCommands
{
    private const string Path = "api/accepted-risks";
    private const string Everywhere = "all machines";

    private static readonly Column[] Columns =
    [
        Column.Of("id", rank: 3) with { IsId = true },
        Column.Of("cve") with { Title = "vulnerability", IsWhole = true },
        new("machine", row => row["name"]) { Words = MachineOf },
        Column.Of("until") with { Words = EndOf, Lines = 2 },
        Column.Of("reason", rank: 1) with { Lines = 4 },
        new("by", row => row["accepted_by"]) { Rank = 2 },
    ];

    public static Command Build() =>
        CommandLine.Group("risk", "List, accept and end the risks of vulnerabilities that stay open.", List(), Accept(), End());

    private static Command List()
    {
        var command = new Command("list", "List accepted risks, also those that ended in the last 30 days.") { Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Listing.For(parsed).Write(Columns, await All(server, cancellation), "No risk is accepted.");
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Accept()
    {
        var numbers = CommandLine.WithoutOptions(new("CVE")
        {
            Description = "One or more numbers, such as CVE-2024-3094.",
            HelpName = "CVE",
            Arity = ArgumentArity.OneOrMore,
        });
        var where = new MachineOptions(isNeeded: false, asOption: true);
        var all = new Option<bool>("--all") { Description = "On all machines, also later ones.", Arity = ArgumentArity.Zero };
        var until = new TimeOption("--until", "The last day, or the end, within one year", MomentRole.End) { Required = true };
        var reason = new Option<string?>("--reason") { Description = "Why the risk is acceptable.", HelpName = "TEXT", Required = true };
        var command = where.AddTo(new("accept", "Accept the risk of a vulnerability for a time. Its machines are still affected.")
        {
            numbers, reason, until, TimeOption.Zone(), all,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var cves = CveCommand.Read(parsed.GetRequiredValue(numbers));
            if (where.IsGiven(parsed) == parsed.GetValue(all))
            {
                throw CtlFailure.Usage("Use either --all, or --on, --tag, --cluster or --group. Nothing was accepted.");
            }

            var end = until.Read(parsed)!;
            IReadOnlyList<Machine?> machines = parsed.GetValue(all) ? [null] : [.. await where.Read(parsed, server, cancellation)];
            var wanted = cves.SelectMany(_ => machines, (cve, machine) => (Cve: cve, machine?.Id, Name: machine?.Name ?? Everywhere))
                .ToArray();
            if (wanted is [var only])
            {
                Console.WriteLine(Safe.Line(await Post(only))); // a wrong field is then named as its option
                return ExitCodes.Done;
            }

            return await Several.Do(wanted, risk => $"{risk.Cve} on {risk.Name}", Post);

            async Task<string> Post((string Cve, string? Id, string Name) risk)
            {
                var body = new JsonObject
                {
                    ["cve"] = risk.Cve,
                    ["agent_id"] = risk.Id,
                    ["reason"] = parsed.GetValue(reason),
                    ["until"] = Times.ForServer(end.At),
                };
                await FindingWords.OfNewServer(server.Post<JsonObject>(Path, body, cancellation));
                return $"{risk.Cve} is accepted on {risk.Name} until {end.InWords()}.";
            }
        }));
        return command;
    }

    private static Command End()
    {
        var named = new Argument<string>("CVE") { Description = "The number, or an id from nannyctl risk.", HelpName = "CVE" };
        var where = new MachineOptions(isNeeded: false, asOption: true) { WithSpares = true };
        var command = where.AddTo(new("end", "End an accepted risk, everywhere or on some machines. The vulnerability counts again.")
        {
            named, Consent.Yes,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Consent.MustBePossible(parsed);
            var risks = Meant(parsed.GetRequiredValue(named), await All(server, cancellation));
            var staysEverywhere = where.IsGiven(parsed) && risks.Any(risk => risk["agent_id"] is null);
            var everywhere = staysEverywhere ? "It is accepted for all machines. To end that, name no machine." : null;
            if (where.IsGiven(parsed))
            {
                var ids = (await where.Read(parsed, server, cancellation)).SelectMany(machine => machine.Ids).ToHashSet();
                risks = [.. risks.Where(risk => Listing.Plain(risk["agent_id"]) is { } id && ids.Contains(id))];
            }

            if (risks is [])
            {
                throw new CtlFailure(Sentences.Join("CVE: there is no such accepted risk.", everywhere ?? "nannyctl risk lists them."));
            }

            if (!Consent.IsGiven(parsed, $"End the accepted risk {risks[0]["cve"]} on {Sentences.Some([.. risks.Select(MachineOf)])}?"))
            {
                return ExitCodes.Failed;
            }

            var code = await Several.Do(risks, MachineOf, async risk =>
            {
                await server.Do(HttpMethod.Delete, $"{Path}/{Uri.EscapeDataString(IdOf(risk))}", null, cancellation);
                return $"The accepted risk {risk["cve"]} on {MachineOf(risk)} has ended.";
            });
            if (everywhere is not null)
            {
                Sentences.Warn(everywhere);
            }

            return code;
        }));
        return command;
    }

    private static JsonObject[] Meant(string typed, JsonObject[] risks)
    {
        var number = CveNumbers.Read(typed);
        if (number.Problem is null)
        {
            return [.. risks.Where(risk => Listing.Plain(risk["cve"]) == number.Value)];
        }

        if (typed is not ['0', ..])
        {
            throw CtlFailure.Usage($"CVE: {number.Problem}");
        }

        var id = ShortIds.Find(typed, risks.Select(IdOf), "accepted risk");
        return [.. risks.Where(risk => IdOf(risk) == id)];
    }

    private static Task<JsonObject[]> All(NannyServer server, CancellationToken cancellation) =>
        FindingWords.OfNewServer(server.Get<JsonObject[]>(Path, cancellation));

    private static string IdOf(JsonObject risk) => Listing.Plain(risk["id"])!;

    private static string MachineOf(JsonObject risk) => Listing.Plain(risk["name"] ?? risk["agent_id"]) ?? Everywhere;

    private static string? EndOf(JsonObject risk)
    {
        if (Times.Read(risk["until"]) is not { } end)
        {
            return null;
        }

        return end <= TimeProvider.System.GetUtcNow() ? $"ended {Times.End(end)}" : Times.End(end);
    }
}
