using NannyOrleans.Domain.Forges;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Forges;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Recurring;

namespace NannyOrleans.Silo.Forges;

/// <summary>
/// Asks forges about the applications of the machines for which an administrator has switched that on. A machine is checked again when
/// there is news for it. A forge that does not answer is its application's problem, and no failure of the pass.
/// </summary>
internal sealed class UpstreamReleasePoller(IGrainFactory grains, ForgeOptions options, Passes passes)
    : RecurringService("forges", passes)
{
    // Without a token GitHub answers 60 requests an hour for one address. The guests' helper scripts need some of them.
    private const int MostOfGitHub = 30;

    // No question begins later, so that forges which do not answer don't make the pass look stuck.
    private static readonly TimeSpan LongestPass = TimeSpan.FromMinutes(1);

    protected override TimeSpan Period => TimeSpan.FromMinutes(2);

    private IForgesGrain Forges => grains.GetGrain<IForgesGrain>(0);

    protected override async Task Pass(CancellationToken stopping)
    {
        var settings = await grains.GetGrain<IGroupsGrain>(0).All().WaitAsync(stopping);
        if (settings.GuestSettings?.Values.Any(scope => scope.AskForges is true) is not true)
        {
            return;
        }

        var interests = new List<(FleetMember Member, ForgeInterest Interest)>();
        foreach (var member in await grains.ReadMembers(settings.Rules, []).WaitAsync(stopping))
        {
            var own = GuestScopes.Of(settings.GuestSettings, member.Target, member.Groups);
            if (ForgeInterest.Of(own, member.Target) is { } interest)
            {
                interests.Add((member, interest));
            }
        }

        await Ask([.. interests.Select(pair => pair.Interest)], stopping);
        var book = await Forges.All();
        var source = UpdateSourceList.OfGuestSettings.Name;
        foreach (var (member, _) in interests.Where(pair => pair.Interest.HasNews(book)))
        {
            await grains.GetGrain<IClusterGrain>(member.Target.Cluster.Value).CheckSoon(member.Target.Id, source);
        }
    }

    private async Task Ask(ForgeInterest[] interests, CancellationToken stopping)
    {
        var client = new ForgeClient(options, Clock);
        var began = Clock.GetTimestamp();
        var book = await Forges.All();
        foreach (var script in interests.Select(interest => interest.Script).OfType<string>().Distinct())
        {
            await AskOnce(script, () => client.ReadScript(script, stopping));
        }

        // Those that have waited longest come first.
        var questions = interests.SelectMany(interest => interest.Questions(book)).DistinctBy(question => question.Key());
        foreach (var question in questions.OrderBy(question => book.Entries.GetValueOrDefault(question.Key())?.AskedAt).ToArray())
        {
            var isLimited = string.IsNullOrEmpty(options.GitHubToken) && new Uri(question.Repository).Host is ForgeQuestion.GitHub;
            if (!isLimited || book.AskedOfGitHub(Clock.GetUtcNow()) < MostOfGitHub)
            {
                await AskOnce(question.Key(), () => client.Ask(question, stopping));
            }
        }

        async Task AskOnce(string key, Func<Task<ForgeReply>> ask)
        {
            if (Clock.GetElapsedTime(began) < LongestPass && book.IsDue(key, Clock.GetUtcNow()) && await Forges.MayAsk(key))
            {
                await Forges.Take(key, await ask());
                book = await Forges.All();
            }
        }
    }
}
