using System.CommandLine;
using NannyOrleans.Contracts.Vulnerabilities;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Vulnerabilities;

/// <summary><c>nannyctl risk</c></summary>
internal static class RiskCommands
{
    private const string Path = "api/accepted-risks";
    private const string Everywhere = "all machines";

    private static Column<AcceptedRisk>[] Columns =>
    [
        new("id", row => row.Id) { IsId = true, Rank = 3 },
        new("cve", row => row.Cve) { Title = "vulnerability", IsWhole = true },
        new("machine", row => row.Name) { Words = row => MachineOf(row.Value) },
        new("until", row => row.Until) { Words = row => EndOf(row.Value.Until), Lines = 2 },
        new("reason", row => row.Reason) { Lines = 4, Rank = 1 },
        new("by", row => row.AcceptedBy) { Rank = 2 },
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
            Description = "One or more numbers, such as CVE-2024-3094, or ids such as NO-UPDATES-KERNEL-6.8.",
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
                var request = new AcceptedRiskRequest
                {
                    Cve = risk.Cve,
                    AgentId = risk.Id,
                    Reason = parsed.GetValue(reason),
                    Until = Times.ForServer(end.At),
                };
                await FindingWords.OfNewServer(server.Post<AcceptedRisk>(Path, Body.Of(request), cancellation));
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
            var risks = Meant(parsed.GetRequiredValue(named), (await All(server, cancellation)).Values());
            var staysEverywhere = where.IsGiven(parsed) && risks.Any(risk => risk.AgentId is null);
            var everywhere = staysEverywhere ? "It is accepted for all machines. To end that, name no machine." : null;
            if (where.IsGiven(parsed))
            {
                var ids = (await where.Read(parsed, server, cancellation)).SelectMany(machine => machine.Ids).ToHashSet();
                risks = [.. risks.Where(risk => risk.AgentId is { } id && ids.Contains(id))];
            }

            if (risks is [])
            {
                throw new CtlFailure(Sentences.Join("CVE: there is no such accepted risk.", everywhere ?? "nannyctl risk lists them."));
            }

            if (!Consent.IsGiven(parsed, $"End the accepted risk {risks[0].Cve} on {Sentences.Some([.. risks.Select(MachineOf)])}?"))
            {
                return ExitCodes.Failed;
            }

            var code = await Several.Do(risks, MachineOf, async risk =>
            {
                await server.Do(HttpMethod.Delete, $"{Path}/{Uri.EscapeDataString(risk.Id)}", null, cancellation);
                return $"The accepted risk {risk.Cve} on {MachineOf(risk)} has ended.";
            });
            if (everywhere is not null)
            {
                Sentences.Warn(everywhere);
            }

            return code;
        }));
        return command;
    }

    private static AcceptedRisk[] Meant(string typed, AcceptedRisk[] risks)
    {
        var number = CveNumbers.Read(typed);
        if (number.Problem is null)
        {
            return [.. risks.Where(risk => risk.Cve == number.Value)];
        }

        if (typed is not ['0', ..])
        {
            throw CtlFailure.Usage($"CVE: {number.Problem}");
        }

        var id = ShortIds.Find(typed, risks.Select(risk => risk.Id), "accepted risk");
        return [.. risks.Where(risk => risk.Id == id)];
    }

    private static Task<Answer<AcceptedRisk>[]> All(NannyServer server, CancellationToken cancellation) =>
        FindingWords.OfNewServer(server.List<AcceptedRisk>(Path, cancellation));

    private static string MachineOf(AcceptedRisk risk) => risk.Name ?? risk.AgentId ?? Everywhere;

    private static string EndOf(DateTimeOffset end) => end <= TimeProvider.System.GetUtcNow() ? $"ended {Times.End(end)}" : Times.End(end);
}
