using System.Data.Common;
using System.Globalization;
using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Contracts;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo.Storage;
using Npgsql;

namespace NannyOrleans.Api.Http;

/// <summary>How a "no" looks over HTTP: problem details (RFC 9457), with a stable <c>code</c> that callers may branch on.</summary>
internal static class Problems
{
    /// <summary>What the caller asks for contradicts the present state: 409. If it only waits for the end of an upgrade: 503.</summary>
    public static ProblemDetails ToProblem(this Refusal refusal)
    {
        var status = refusal.Code is ReleaseGate.OlderRelease ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status409Conflict;
        return Of(status, refusal.Code, refusal.Message);
    }

    /// <summary>As above, with the conditions that do not hold: <c>gates</c>, as a campaign's plan has them.</summary>
    public static ProblemDetails ToProblem(this Refusal refusal, IReadOnlyList<GateResult> gates)
    {
        var problem = refusal.ToProblem();
        if (gates.Count > 0)
        {
            problem.Extensions["gates"] = gates.Where(gate => gate.Verdict is not GateVerdict.Pass).ToArray();
        }

        return problem;
    }

    /// <summary>A refusal as an answer; null for none.</summary>
    public static ProblemHttpResult? ToResult(this Refusal? refusal) => refusal is null ? null : TypedResults.Problem(refusal.ToProblem());

    /// <summary>Nothing has this id: 404.</summary>
    public static ProblemDetails NotFound(string what, string id) => Of(StatusCodes.Status404NotFound, "not-found", $"There is no {what} '{id}'.");

    /// <summary>An agent that was revoked or replaced since its token was given out: 403.</summary>
    public static ProblemDetails NotRegistered() => Of(StatusCodes.Status403Forbidden, "forbidden", "This agent is not registered for its host any more.");

    /// <summary>A request without encryption, after an administrator has closed that port: 403.</summary>
    public static ProblemDetails PlainPortClosed(Uri? secure) => Of(
        StatusCodes.Status403Forbidden, "plain-port-closed", $"This port is closed. Use {secure?.AbsoluteUri ?? "HTTPS"} instead.");

    /// <summary>Who started a campaign does not approve its reboots, where duties are separated: 403.</summary>
    public static ProblemDetails OwnCampaign() => Of(
        StatusCodes.Status403Forbidden, "own-campaign", "On this server, the user who started a rolling update can't approve its reboots. Somebody else must approve them.");

    /// <summary>Nothing that can be read has this id, and not all can be read: 503.</summary>
    public static ProblemDetails Unread(string id) => Of(
        StatusCodes.Status503ServiceUnavailable, "node-unread",
        $"Some hosts' reports can't be read at the moment, and '{id}' is in none of the others. Try again in a minute.");

    /// <summary>A short id means several things: 409, with what it may mean.</summary>
    public static ProblemDetails Ambiguous(string id, IEnumerable<Target> candidates)
    {
        var problem = Of(StatusCodes.Status409Conflict, "ambiguous-id", $"'{id}' matches more than one thing; use the id of one of the candidates.");
        problem.Extensions["candidates"] = candidates.Select(target => new { target.Id, name = target.Guest?.Name ?? target.Node.Name.Value, node = target.Node.Name.Value, cluster = target.ClusterName }).ToArray();
        return problem;
    }

    /// <summary>A name is that of several clusters: 409, with their ids.</summary>
    public static ProblemDetails Ambiguous(string name, IEnumerable<ClusterBrief> candidates)
    {
        var problem = Of(StatusCodes.Status409Conflict, "ambiguous-id", $"'{name}' is the name of more than one cluster; use one of their ids.");
        problem.Extensions["candidates"] = candidates.Select(cluster => new { id = cluster.Id.Value, cluster.Name }).ToArray();
        return problem;
    }

    /// <summary>Fields that are wrong, each with what is wrong with it: 400.</summary>
    public static ValidationProblem Invalid(IReadOnlyDictionary<string, string[]> errors) =>
        TypedResults.ValidationProblem(errors.ToDictionary(), extensions: [new("code", "invalid-request")]);

    /// <summary>Says what went wrong in words and with the right status; what is a bug stays a 500 without its insides.</summary>
    public static void AddProblems(this IServiceCollection services)
    {
        services.AddProblemDetails(problems => problems.CustomizeProblemDetails = context =>
        {
            context.ProblemDetails.Detail ??= WordsOf(context.HttpContext, context.ProblemDetails.Status);
            context.ProblemDetails.Extensions.TryAdd("code", CodeOf(context.ProblemDetails.Status));
        });
        services.AddExceptionHandler<Handler>();
    }

    /// <summary>What is to be said where nothing of ours did: to who was not let in, or has a wrong address.</summary>
    private static string? WordsOf(HttpContext http, int? status) => status switch
    {
        StatusCodes.Status401Unauthorized when http.Request.Headers.Authorization.Count > 0 =>
            "This token is not known, has expired or was revoked.",
        StatusCodes.Status401Unauthorized =>
            "Nobody is signed in, or the sign-in has ended. A program sends its token in the header Authorization: Bearer TOKEN.",
        StatusCodes.Status403Forbidden => http.Features.Get<MissingRight>()?.Words,
        StatusCodes.Status404NotFound when http.GetEndpoint() is null => "There is nothing at this address.",
        _ => null,
    };

    /// <summary>The code of an answer that nothing of ours wrote: the framework's own, such as a route that is not there.</summary>
    private static string CodeOf(int? status) => status switch
    {
        StatusCodes.Status401Unauthorized => "unauthorized",
        StatusCodes.Status403Forbidden => "forbidden",
        StatusCodes.Status404NotFound => "not-found",
        StatusCodes.Status405MethodNotAllowed => "method-not-allowed",
        StatusCodes.Status408RequestTimeout => "too-slow",
        StatusCodes.Status413PayloadTooLarge => "body-too-large",
        StatusCodes.Status429TooManyRequests => "too-many-requests",
        >= 500 => "internal-error",
        _ => "bad-request",
    };

    /// <summary>A request that may have been carried out or not: 503, with the id to look for.</summary>
    public static ProblemDetails UnknownOutcome(JobId operation, string path = "/api/patches")
    {
        var problem = Of(
            StatusCodes.Status503ServiceUnavailable,
            "unknown-outcome",
            $"The server did not answer in time. The task may have been queued: check {path}/{operation} before you try again.");
        problem.Extensions["operation_id"] = operation.Value;
        return problem;
    }

    /// <summary>An agent that this process has no place for: 503. Another process may have one.</summary>
    public static ProblemDetails Full() => Of(StatusCodes.Status503ServiceUnavailable, "full", "This server has reached its limit of agents. Connect to another server, or try again later.");

    /// <summary>A report whose turn has not come in time: 503.</summary>
    public static ProblemDetails ReportsBusy() => Of(
        StatusCodes.Status503ServiceUnavailable, "reports-busy", "The server is busy with other large reports. Try again in a minute.");

    /// <summary>Too often: 429 with <c>Retry-After</c>; to a browser that has sent a form in words.</summary>
    public static IResult TooMany(HttpContext http, TooManyRequestsException refused)
    {
        SayWhen(http.Response, refused.Wait);
        return http.Request.HasFormContentType && http.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase)
            ? Pages.Html(
                "Too many tries",
                $"{Pages.Alert(refused.Message)}<p>Wait {http.Response.Headers.RetryAfter} seconds. Then go back and try again.</p>",
                (HttpStatusCode)refused.StatusCode)
            : Results.Problem(Of(refused.StatusCode, CodeOf(refused.StatusCode), refused.Message));
    }

    /// <summary>Says when to come again; never "at once".</summary>
    public static void SayWhen(HttpResponse response, TimeSpan wait) =>
        response.Headers.RetryAfter = Math.Max(1, Math.Ceiling(wait.TotalSeconds)).ToString(CultureInfo.InvariantCulture);

    /// <summary>The caller may not do this: 403.</summary>
    public static ProblemDetails Forbidden(string why) => Of(StatusCodes.Status403Forbidden, "forbidden", why);

    /// <summary>A sign-in or password was refused: 401.</summary>
    public static ProblemDetails NotLetIn(string code, string why) => Of(StatusCodes.Status401Unauthorized, code, why);

    /// <summary>A browser sends it for another's page, or does not say for whose: 403.</summary>
    public static ProblemHttpResult Foreign() => TypedResults.Problem(Of(
        StatusCodes.Status403Forbidden, "cross-site", "With a cookie, this is only allowed from a page of this server (Sec-Fetch-Site or Origin). Programs use a token."));

    /// <summary>The reason for a failed write when the database's disk is full; null when it is not, or this process can't tell.</summary>
    public static string? DescribeFullDisk(HttpContext http) => http.RequestServices.GetService<IStorageRoom>() is { IsFull: true }
        ? "The disk of the server's database is full. Free some space, then try again."
        : null;

    /// <summary>Whether an exception means that a silo or its storage could not be reached or did not answer.</summary>
    public static bool IsUnavailable(Exception exception) =>
        exception is OrleansException or TimeoutException or OrleansMessageRejectionException || IsDatabaseAway(exception);

    // The accounts' database is this process's own; what a silo says of its own comes as its exception, or as one of Orleans' where it can't be made here.
    // One that takes no writes is as good as away for who wants to write.
    private static bool IsDatabaseAway(Exception exception) =>
        PostgresDatabase.IsAway(exception) || exception is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction }
        || (exception is not DbException && exception.InnerException is { } inner && IsDatabaseAway(inner));

    private static ProblemDetails Of(int status, string code, string detail) => new()
    {
        Status = status,
        Detail = detail,
        Extensions = { ["code"] = code },
    };

    // The serializer speaks of .NET types and of its own coordinates; the path is in the field's name already.
    public static string Plain(JsonException json) => json.Message switch
    {
        var message when message.Contains("could not be mapped to any", StringComparison.Ordinal) => "There is no such field.",
        var message when message.Contains("could not be converted to", StringComparison.Ordinal) => WrongType(json),
        var message when message.StartsWith("Duplicate property", StringComparison.Ordinal) => "It is there more than once.",
        var message when message.Contains("does not contain any JSON", StringComparison.Ordinal) =>
            "It is empty; a JSON object is expected.",
        var message => message.Split(" Path: ")[0].Split(" LineNumber: ")[0],
    };

    private static string WrongType(JsonException json) => json.Path?.Split('.', '_')[^1] switch
    {
        "at" or "end" or "until" => $"It must be a text in quotes: {TimeFields.Examples}.",
        "seconds" or "minutes" or "hours" or "days" or "percent" => "It must be a whole number such as 30, without quotes or a unit.",
        "from" or "zone" or "when" or "digest" => "It must be a text in quotes.",
        _ => "It has the wrong type.",
    };

    private sealed class Handler : IExceptionHandler
    {
        public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
        {
            switch (exception)
            {
                case BadHttpRequestException { InnerException: JsonException json }:
                    var field = json.Path?.TrimStart('$', '.') is { Length: > 0 } path ? path : "body";
                    await Invalid(new Dictionary<string, string[]> { [field] = [Plain(json)] }).ExecuteAsync(httpContext);
                    return true;
                case TooManyRequestsException refused:
                    await TooMany(httpContext, refused).ExecuteAsync(httpContext);
                    return true;
                case BadHttpRequestException bad:
                    await Results.Problem(Of(bad.StatusCode, CodeOf(bad.StatusCode), bad.Message)).ExecuteAsync(httpContext);
                    return true;
                case InvalidDataException form when httpContext.Request.HasFormContentType:
                    // A form with too many or too long fields; the OAuth endpoints read theirs before anybody is asked who he is.
                    await Results.Problem(Of(StatusCodes.Status400BadRequest, "bad-request", form.Message)).ExecuteAsync(httpContext);
                    return true;
                case DbUpdateConcurrencyException:
                    await Results.Problem(
                        Of(StatusCodes.Status409Conflict, "changed-meanwhile",
                            "Somebody else changed it at the same time. Reload it and try again.")).ExecuteAsync(httpContext);
                    return true;
                case IOException { Source: "Microsoft.AspNetCore.WebUtilities" or "Microsoft.AspNetCore.Server.Kestrel.Core" } broken:
                    // A body that is not what its head says: a form of several parts without an end, a chunk longer than there can be.
                    await Results.Problem(Of(StatusCodes.Status400BadRequest, "bad-request", broken.Message)).ExecuteAsync(httpContext);
                    return true;
                case { } when ReleaseGate.IsUnknownCall(exception):
                    await Results.Problem(
                        Of(StatusCodes.Status503ServiceUnavailable, ReleaseGate.OlderRelease,
                            "Some servers still run an older release; try again once all are upgraded.")).ExecuteAsync(httpContext);
                    return true;
                case DbException or DbUpdateException or OrleansException when DescribeFullDisk(httpContext) is { } full:
                    await Results.Problem(Of(StatusCodes.Status503ServiceUnavailable, "unavailable", full)).ExecuteAsync(httpContext);
                    return true;
                case { } when IsUnavailable(exception):
                    await Results.Problem(Of(StatusCodes.Status503ServiceUnavailable, "unavailable", "The server can't answer at the moment; try again.")).ExecuteAsync(httpContext);
                    return true;
                default:
                    return false;
            }
        }
    }
}
