using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Machines;

/// <summary><c>nannyctl machines</c></summary>
internal static class MachineCommands
{
    /// <summary>Updates that are not known are a question mark, never 0. The state says why.</summary>
    internal static Column<AgentRow>[] Columns =>
    [
        new("machine") { Value = row => new Machine(row).Name },
        new("type") { Value = row => new Machine(row).Kind, Rank = 1 },
        new("host", row => row.ProxmoxNodeName) { Rank = 3 },
        new("cluster", row => row.ProxmoxCluster) { Rank = 5 },
        new("status", row => row.Status) { IsState = true, Rank = 2 },
        new("updates", row => row.PendingUpdates) { Words = row => Updates(new(row)), Lines = 3, Least = 9 },
        new("checked", row => row.UpdatesAt) { Time = TimeForm.Minute, Rank = 4 },
        new("os", row => row.Os) { Rank = 6 },
        new("tags", row => row.Tags) { Rank = 4, Lines = 2 },
        new("verdict", row => row.Verdict) { Title = "state", Words = State, IsState = true, Lines = 4, Least = 20 },
        new("why") { Value = row => Why(row, FacetsOf(row)), IsInTable = false },
        new("security", row => row.SecurityUpdates) { Words = row => Security(new(row)), After = "updates" },
    ];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: false) { WithSpares = true };
        var command = machines.AddTo(new("machines", "List nodes, containers, VMs and other machines.") { Listing.Option });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Answer<AgentRow>[] rows = [.. (await machines.Read(parsed, server, cancellation)).Select(machine => machine.Answer)];
            var listing = Listing.For(parsed);
            listing.Write(Columns, rows, string.Empty);
            foreach (var line in NotLookedAt(rows))
            {
                listing.Say(line);
            }

            if (WatchOnlyLine.Of(WatchOnlyLine.Hosts(rows.Select(row => new Machine(row)))) is { } watchOnly)
            {
                listing.Say(watchOnly);
            }

            return ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>What the verdicts of some machines do not cover: each of the server's sentences once, with their names.</summary>
    public static IEnumerable<string> NotLookedAt(IEnumerable<Answer<AgentRow>> machines) => machines
        .SelectMany(machine => machine.Texts(row => row.NotLookedAt), (row, sentence) => (new Machine(row).Name, Sentence: sentence))
        .GroupBy(said => said.Sentence, said => said.Name)
        .Select(names => $"{names.Key.TrimEnd('.')} ({Sentences.Some([.. names])}).");

    private static string State(Answer<AgentRow> machine)
    {
        var setback = machine.Value.InstallFailure?.Code switch
        {
            null => null,
            JobCode.RolledBack or JobCode.ProjectRolledBack => "update rolled back",
            JobCode.Reverted => "update reverted",
            JobCode.RollbackFailed => "rollback failed",
            _ => "last installation failed",
        };
        var spare = machine.Value is GuestRow { ReplacedBy: { } successor } ? $"spare of {successor}" : null;
        var reasons = string.Join("; ", new[] { spare, setback, Causes(machine) }.Where(reason => reason is { Length: > 0 }).Distinct());
        var verdict = VerdictOf(machine).Word() ?? machine.Text(row => row.Verdict);
        var hasFailed = machine.Value.InstallFailure is { } failure && !JobCode.IsRepair(failure.Code);
        if (machine.Value.Scheduled is { } work && !hasFailed && VerdictOf(machine) is FacetState.NeedsWork)
        {
            verdict = $"scheduled for {Times.Exact(work.At, TimeForm.Minute)}";
        }

        return string.Join(": ", new[] { verdict, reasons }.Where(part => part is { Length: > 0 }));
    }

    // Not the record's own: that would leave out the facets of a newer server.
    private static FacetState VerdictOf(Answer<AgentRow> machine) => ApiJson.MemberOf<FacetState>(machine.Text(row => row.Verdict));

    // Of what was not checked, the summary says only that. The first reason says why, and mostly explains the others.
    private static string Causes(Answer<AgentRow> machine)
    {
        var facets = FacetsOf(machine);
        var notChecked = Array.FindAll(facets, facet => facet.Value.Code is FacetCode.NotChecked);
        var reason = notChecked.FirstOrDefault()?.Value.Reason?.Split(": ", 2)[^1].TrimEnd('.');
        if (reason is null)
        {
            return Why(machine, facets);
        }

        if (VerdictOf(machine) is not FacetState.Unknown)
        {
            reason = $"not all is checked ({reason})";
        }

        return string.Join("; ", new[] { Why(machine, facets.Except(notChecked)), reason }.Where(part => part.Length > 0));
    }

    // Also those of a newer server.
    private static Answer<Facet>[] FacetsOf(Answer<AgentRow> machine)
    {
        var named = machine[row => row.Facets] as JsonObject ?? [];
        return [.. named.Select(facet => facet.Value).OfType<JsonObject>().Select(facet => new Answer<Facet>(facet))];
    }

    private static string Security(Machine machine)
    {
        if (!machine.CanBeUpdated || machine.Guest is { UpdateImage: false })
        {
            return string.Empty;
        }

        return machine.Answer.Text(row => row.SecurityUpdates) ?? "?";
    }

    // The column of updates has a number that is pending.
    private static string Why(Answer<AgentRow> machine, IEnumerable<Answer<Facet>> facets)
    {
        var causes = facets.Where(facet => facet.Value.State is not (FacetState.Fine or FacetState.Off or FacetState.NotApplicable))
            .Where(facet => facet.Value.Code is not FacetCode.Pending || facet.Document == machine[row => row.Facets!.Applications]);
        var words = causes.Select(facet => facet.Value.Summary);
        if (machine.Value.Gaps is not null)
        {
            words = words.Prepend("fixes can't arrive");
        }

        return string.Join("; ", words.Distinct());
    }

    private static string Updates(Machine machine)
    {
        if (!machine.CanBeUpdated)
        {
            return machine.Guest is { NotCovered: not null } ? "unsupported" : "no agent";
        }

        if (machine.Guest is { UpdateImage: false })
        {
            return "image";
        }

        var packages = machine.Answer.Text(row => row.PendingUpdates) ?? "?";
        return machine.Answer.Text(row => row.OtherUpdateStatus) switch
        {
            null or "up-to-date" => packages,
            "pending" => $"{packages}, {machine.Row.OtherUpdates} others",
            _ => $"{packages}, others not checked",
        };
    }
}
