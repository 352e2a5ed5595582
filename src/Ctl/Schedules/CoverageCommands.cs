using System.CommandLine;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl coverage</c>.</summary>
internal static class CoverageCommands
{
    private const string Path = "api/coverage";
    private const string NothingFound = "No VM, image or helper script waits for an answer.";

    public static Command Build() => CommandLine.Group(
        "coverage", "One answer for the VMs, images and helper scripts that were found and are not updated.",
        NamedThings.With(NamedThings.Plain("show", "Say what was found, and what updating it allows.", Show), Listing.Option),
        NamedThings.With(NamedThings.Plain("accept", "Update all of it from now on.", Accept), Consent.Yes),
        NamedThings.Plain("decline", "Leave it out, and do not ask again.", Decline));

    private static async Task<string?> Show(Invocation call)
    {
        var listing = Listing.For(call.Parsed);
        var answer = await call.Get<CoverageView>(Path);
        if (listing.Write(answer))
        {
            return null;
        }

        var coverage = answer.Value;
        listing.Say(coverage.Found is null ? NothingFound : Question(coverage));
        if (coverage.Found is not null)
        {
            var no = coverage.IsOpen ? "To leave them out: nannyctl coverage decline" : "They were left out by an earlier answer.";
            listing.Say("To update these too: nannyctl coverage accept");
            listing.Say(no);
        }

        if (ForAgents(coverage) is { } cure)
        {
            listing.Say(cure);
            listing.SayWhole(CoverageView.AllowLine);
        }

        return null;
    }

    private static async Task<string?> Accept(Invocation call)
    {
        var shown = (await call.Get<CoverageView>(Path)).Value;
        if (shown.Found is null)
        {
            return NothingFound;
        }

        if (!Consent.IsGiven(call.Parsed, $"{Question(shown)} Update these too?"))
        {
            throw new CtlFailure("They stay left out.");
        }

        var after = await call.Post<CoverageView>(Path, Body.Of(new CoverageRequest(Update: true) { Found = shown.Found }));
        var done = $"Updates are allowed for {shown.Found}.";
        return ForAgents(after.Value) is { } cure ? $"{done} {cure} {CoverageView.AllowLine}" : done;
    }

    private static async Task<string?> Decline(Invocation call)
    {
        var after = await call.Post<CoverageView>(Path, Body.Of(new CoverageRequest(Update: false)));
        return call.Server.HasSaidNotice ? null : $"Left out: {after.Value.Found}.";
    }

    private static string Question(CoverageView coverage)
    {
        var schedules = coverage.Schedules is [] ? null : $" These schedules get the sources: {string.Join(", ", coverage.Schedules)}.";
        return $"Not updated: {coverage.Found}. A yes allows this. {string.Join(' ', coverage.Allows)}{schedules}";
    }

    private static string? ForAgents(CoverageView coverage)
    {
        if (coverage.Agents is [])
        {
            return null;
        }

        return $"A helper script runs only where its host allows that too. Run this as root on {string.Join(", ", coverage.Agents)}:";
    }
}
