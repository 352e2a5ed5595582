using System.CommandLine;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl coverage</c>.</summary>
internal static class CoverageCommands
{
    private const string Path = "api/coverage";
    private const string NothingFound = "No offer is waiting for an answer.";

    private static readonly Argument<string[]> Names = CommandLine.WithoutOptions(new("OFFER")
    {
        Description = "Names from nannyctl coverage. Without a name: the open offers for VMs, images, helper scripts, the server's "
            + "reboot, reverts, old kernels and nightly updates.",
        Arity = ArgumentArity.ZeroOrMore,
    });

    public static Command Build()
    {
        var accept = NamedThings.With(NamedThings.Plain("accept", "Accept offers.", Accept), Consent.Yes);
        var decline = NamedThings.Plain("decline", "Decline offers, so that you aren't asked again.", Decline);
        accept.Arguments.Add(Names);
        decline.Arguments.Add(Names);
        return CommandLine.Group(
            "coverage", "Offers to update VMs, images and helper scripts, and to turn on new features.",
            NamedThings.With(NamedThings.Plain("show", "List the offers, and what each one allows.", Show), Listing.Option),
            accept, decline);
    }

    private static async Task<string?> Show(Invocation call)
    {
        var listing = Listing.For(call.Parsed);
        var answer = await call.Get<CoverageView>(Path);
        if (listing.Write(answer))
        {
            return null;
        }

        var coverage = answer.Value;
        var offers = ListOffers(coverage);
        foreach (var offer in offers)
        {
            listing.Say($"{offer.Name}{(offer.IsDeclined ? " (declined)" : null)}: {Explain(offer)}");
        }

        var names = coverage.Offers.Count > 0 ? " OFFER" : null;
        listing.Say(offers.Count is 0 ? NothingFound : $"To accept: nannyctl coverage accept{names}");
        if (offers.Any(offer => !offer.IsDeclined))
        {
            listing.Say($"To decline: nannyctl coverage decline{names}");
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
        var request = CreateRequest(call, isYes: true) with { Found = shown.Found ?? string.Empty };
        var asked = FindAsked(shown, request);
        if (asked.Length > 0 && !Consent.IsGiven(call.Parsed, $"{string.Join(' ', asked.Select(Explain))} Accept?"))
        {
            throw new CtlFailure("No offer was accepted.");
        }

        if (asked.Length is 0 && request.Offers is null)
        {
            return NothingFound;
        }

        var after = (await call.Post<CoverageView>(Path, Body.Of(request))).Value;
        var accepted = asked.ExceptBy(after.Offers.Select(offer => offer.Name), offer => offer.Name).ToArray();
        if (accepted.Length is 0)
        {
            return null;
        }

        var done = $"Accepted: {string.Join("; ", accepted.Select(offer => offer.Title))}.";
        return ForAgents(after) is { } advice ? $"{done} {advice} {CoverageView.AllowLine}" : done;
    }

    private static async Task<string?> Decline(Invocation call)
    {
        var request = CreateRequest(call, isYes: false);
        var declined = FindAsked((await call.Post<CoverageView>(Path, Body.Of(request))).Value, request);
        return declined.Length is 0 ? null : $"Declined: {string.Join("; ", declined.Select(offer => offer.Title))}.";
    }

    private static CoverageRequest CreateRequest(Invocation call, bool isYes)
    {
        var typed = call.Parsed.GetValue(Names) ?? [];
        if (typed.Length is 0)
        {
            return new(isYes);
        }

        var names = typed.SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            .Select(name => name.ToLowerInvariant().Replace('-', '_'));
        return new() { Offers = names.Distinct().ToDictionary(name => name, _ => isYes) };
    }

    private static Offer[] FindAsked(CoverageView coverage, CoverageRequest request)
    {
        if (request.Offers is { } named)
        {
            return [.. coverage.Offers.Where(offer => named.ContainsKey(offer.Name))];
        }

        var covered = ListOffers(coverage).Where(offer => coverage.Offers.Count is 0 || OfferNames.Unnamed.Contains(offer.Name));
        return [.. covered.Where(offer => !offer.IsDeclined || !coverage.IsOpen)];
    }

    // A server of an earlier release asks one question about everything.
    private static IReadOnlyList<Offer> ListOffers(CoverageView coverage)
    {
        if (coverage.Offers.Count is 0 && coverage.Found is { } found)
        {
            return [new("Everything", $"Update {found}", found, coverage.Allows) { IsDeclined = !coverage.IsOpen }];
        }

        return coverage.Offers;
    }

    private static string Explain(Offer offer) => $"{offer.Title}. {string.Join(' ', offer.Allows)}";

    private static string? ForAgents(CoverageView coverage)
    {
        if (coverage.Agents is [])
        {
            return null;
        }

        return $"A helper script runs only where its host allows that too. Run this as root on {string.Join(", ", coverage.Agents)}:";
    }
}
