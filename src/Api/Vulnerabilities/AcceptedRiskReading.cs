using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts;
using NannyOrleans.Contracts.Vulnerabilities;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Vulnerabilities;

/// <summary>Makes an accepted risk from its request, and judges the change.</summary>
internal static class AcceptedRiskReading
{
    /// <summary>The risk for all machines; null when a field is wrong.</summary>
    /// <param name="request">What was sent.</param>
    /// <param name="errors">Gets what is wrong with each field.</param>
    /// <param name="by">Who accepts it.</param>
    /// <param name="now">The server's clock.</param>
    public static AcceptedRisk? Read(
        this AcceptedRiskRequest request, Dictionary<string, string[]> errors, string by, DateTimeOffset now)
    {
        var number = CveNumbers.Read(request.Cve);
        if (number.Problem is { } wrong)
        {
            errors["cve"] = [wrong];
        }

        // An empty variable of a script must not mean all machines.
        if (request.AgentId is not null && string.IsNullOrWhiteSpace(request.AgentId))
        {
            errors["agent_id"] = ["It is empty. Name a machine, or leave it out for all machines."];
        }

        var reason = string.Join(' ', (request.Reason ?? string.Empty).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (reason.Length is 0)
        {
            errors["reason"] = ["It is missing. Say why the risk is acceptable."];
        }
        else if (reason.Length > AcceptedRisks.MaxReason || reason.Any(char.IsControl))
        {
            errors["reason"] = [$"It must be a text of {AcceptedRisks.MaxReason} characters at most, without control characters."];
        }

        var end = request.ReadEnd(errors, now);
        return errors.Count > 0 ? null : new(Ulid.NewUlid(now).ToString(), number.Value, AgentId: null, reason, end!.Value, by, now);
    }

    /// <summary>A risk for one machine alone.</summary>
    public static AcceptedRisk On(AcceptedRisk risk, Target machine) =>
        risk with { AgentId = machine.Id, Cluster = machine.Cluster, Name = HoldReading.NameOf(machine) };

    /// <summary>Judges a new or changed risk whose fields are right.</summary>
    public static Judged<IReadOnlyList<AcceptedRisk>> Judge(this AcceptedRisk risk, AdvisoryBook book, Requester who, DateTimeOffset now)
    {
        if (who.Refused(risk) is { } forbidden)
        {
            return forbidden;
        }

        return AcceptedRisks.Put(book.Accepted, risk, now);
    }

    private static DateTimeOffset? ReadEnd(this AcceptedRiskRequest request, Dictionary<string, string[]> errors, DateTimeOffset now)
    {
        if (string.IsNullOrWhiteSpace(request.Until))
        {
            errors["until"] = [$"It is missing. An accepted risk needs an end: {TimeFields.Examples}."];
            return null;
        }

        var end = errors.TimeAhead("until", request.Until, now);
        if (end <= now)
        {
            errors["until"] = ["It is in the past. Give a later end."];
        }
        else if (end - now > AcceptedRisks.Longest)
        {
            errors["until"] = ["It is more than one year ahead. Give an earlier end, and accept the risk again then."];
        }

        return end;
    }
}
