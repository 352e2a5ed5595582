using NannyOrleans.Contracts.Attention;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Attention;

/// <summary>The rows of machines whose check or update has failed.</summary>
internal static class FailureNeeds
{
    /// <summary>Selects the machines whose last check or update failed. Skipping a stopped container is not a failure.</summary>
    public const string Filter =
        "update_failure!=null&&update_status!=null&&update_failure!='container-not-running'&&update_failure!='cancelled'";

    /// <summary>The same without repairs. Only their alerts know whether one has left a decision to the owner.</summary>
    public const string UnrepairedFilter = $"{Filter}&&update_failure!='{JobCode.RolledBack}'&&update_failure!='{JobCode.Reverted}'"
        + $"&&update_failure!='{JobCode.ProjectRolledBack}'";

    /// <summary>The row of a failure.</summary>
    /// <param name="machine">The machine's id.</param>
    /// <param name="name">Its name.</param>
    /// <param name="failure">The failure.</param>
    /// <param name="operation">The task that has failed; null when that is not known.</param>
    /// <param name="facts">Has the machine's holds.</param>
    public static Need Of(string machine, string name, Refusal failure, string? operation, NeedFacts facts)
    {
        var page = $"/agents/{Uri.EscapeDataString(machine)}";
        var why = new NeedHelp("See why", operation is null ? page : $"/operations/{Uri.EscapeDataString(operation)}");
        var advice = FailureAdvice.For(failure);
        var row = new Need(NeedRank.Error, name, AlertNeeds.AsSentence(advice.Cause), why)
        {
            WhoPage = page,
            Cure = advice.Cure,
            Operation = operation,
        };
        if (JobCode.IsUnhealthy(failure.Code))
        {
            var repair = ReportLink.ToRepair(machine);
            var rank = JobCode.IsDown(failure.Code) ? NeedRank.Unhealthy : NeedRank.Error;
            return row with { Rank = rank, Cause = failure.Message, Help = new($"{repair.Text}…", repair.Page) };
        }

        if (failure.Code is JobCode.NoProtection)
        {
            return row with { Help = new("Choose protection", page) };
        }

        if (!JobCode.IsUndone(failure.Code))
        {
            return row;
        }

        // What is held is read from the holds: a person or a newer version may have released them since.
        row = row with { Cause = RollbackText.Shorten(failure.Code, failure.Message), Cure = null, Help = new("Review holds", page) };
        if (operation is null || facts.Holds is not { } holds)
        {
            return row;
        }

        // A hold has the ID of its task. A late revert is a task of its own, while the machine's failure names the update.
        var own = holds.Where(hold => hold.Id == operation).ToArray();
        if (own.Length is 0 && failure.Code is JobCode.Reverted)
        {
            own = [.. holds.Where(hold => hold.UpdateReverted && hold.AgentId == machine)];
        }

        var held = own.Where(hold => !hold.Expired).SelectMany(hold => hold.PackageNames).ToArray();
        if (held is [])
        {
            return row with { Help = why };
        }

        return row with { Detail = held.Contains("*") ? "All packages held." : $"{Wording.Count(held.Length, "package")} held." };
    }

    /// <summary>Gives the row of a failed check the button that checks again, where that may help.</summary>
    public static Need WithCheckAgain(Need row, AgentRow machine, Refusal failure, Rights rights)
    {
        var mayHelp = FailureAdvice.For(failure).Help is FailureHelp.TryAgain or FailureHelp.CheckAgain
            && !JobCode.IsUndone(failure.Code)
            && !JobCode.IsUnhealthy(failure.Code)
            && failure.Code is not JobCode.NoProtection;
        var powers = Targets.ClusterOf(machine.Id) is { } cluster ? rights.On(cluster) : rights.Anywhere;
        if (!mayHelp || !powers.HasFlag(Permissions.Operate))
        {
            return row;
        }

        var done = $"Checking {PrintableText.Line(row.Who, 80)} for updates.";
        NeedCall check = new("/api/patches", new Dictionary<string, string> { ["agent_id"] = machine.Id, ["mode"] = "dry-run" }, done);
        return row with { Help = new("Check again", null) { Calls = [check] }, Detail = row.Cure, Cure = null };
    }
}
