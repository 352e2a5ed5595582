using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Updates;

namespace NannyOrleans.Api.Updates;

/// <summary>Adds to a page of updates the numbers of the vulnerabilities that they close. A failure leaves the page as it is.</summary>
internal sealed partial class UpdateNumbers(IGrainFactory grains, TimeProvider clock, ILogger<UpdateNumbers> logger)
{
    private const int MostSampleUpdates = 20_000;

    // A cluster may still be matching its machines against a new feed.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(3);

    /// <summary>Called by ASP.NET Core to make the parameter.</summary>
    public static ValueTask<UpdateNumbers?> BindAsync(HttpContext context) =>
        ValueTask.FromResult<UpdateNumbers?>(ActivatorUtilities.CreateInstance<UpdateNumbers>(context.RequestServices));

    public Task<PendingPage<PendingUpdate>> AddTo(PendingPage<PendingUpdate> page) => Try(page, async knowsExploited =>
    {
        var machines = page.Items.Where(update => update.Source is SourceName.Packages)
            .ToLookup(update => update.Cluster, update => update.AgentId);
        return UpdateFindings.Join(page.Items, await grains.ListHoles(machines, withoutFix: false), knowsExploited);
    });

    public Task<PendingPage<PendingPackage>> AddTo(PendingPage<PendingPackage> page, PendingQuery query, ClusterScope clusterScope) =>
        Try(page, async knowsExploited =>
        {
            if (query.Cluster is not null)
            {
                clusterScope = new((await grains.SeenClusters(clusterScope)).Where(id => id.Value == query.Cluster).ToHashSet());
            }

            FindingGroup[] groups = [.. (await grains.SumHoles(clusterScope)).SelectMany(cluster => cluster.Groups)];
            var only = query.AgentId is { } one ? [one] : query.AgentIds?.ToHashSet();
            if (UpdateFindings.Samples(page.Items, groups, only) is not [_, ..] samples)
            {
                return page.Items;
            }

            var ofSamples = query with { Skip = 0, Take = MostSampleUpdates, AgentIds = samples, Source = SourceName.Packages };
            var updates = await grains.GetGrain<IUpdatesGrain>(0).List(ofSamples);
            return UpdateFindings.Join(page.Items, updates.Items, groups, knowsExploited);
        });

    private async Task<PendingPage<T>> Try<T>(PendingPage<T> page, Func<bool, Task<IReadOnlyList<T>>> join)
    {
        try
        {
            return page.Items is [] ? page : await Joined().WaitAsync(LongestWait, clock);
        }
        catch (Exception failure)
        {
            LogNotRead(failure.Message);
            return page;
        }

        async Task<PendingPage<T>> Joined()
        {
            var book = await grains.GetGrain<IAdvisoriesGrain>(0).Book();
            return book.IsOn ? page with { Items = await join(FeedFreshness.KnowsExploited(book, clock.GetUtcNow())) } : page;
        }
    }

    [LoggerMessage(5760, LogLevel.Warning, "Pending updates are listed without their vulnerabilities: {Reason}")]
    private partial void LogNotRead(string reason);
}
