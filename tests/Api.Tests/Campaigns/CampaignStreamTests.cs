using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Api.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Campaigns;

public sealed class CampaignStreamTests
{
    private static readonly JobId Id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9");
    private static readonly CampaignEvent Halt = new(1, DateTimeOffset.UnixEpoch, null, null, "Halted.", null);
    private static readonly CampaignState Running =
        new() { Id = Id, Order = new(PatchMode.Apply, "admin"), Status = CampaignStatus.Running };

    private static readonly CampaignState Halted =
        Running with { Status = CampaignStatus.Halted, Reason = "The disk is full.", Events = 1 };

    private static readonly CampaignState Aborted = Halted with { Status = CampaignStatus.Aborted, Reason = null };

    [Fact]
    public async Task A_status_is_sent_also_when_its_event_was_read_before_it()
    {
        var lines = await Follow(new(Running, 1, [Halt]), new(Halted, 2, [Halt]), new(Halted, 2, [Halt]), new(Aborted, 3, [Halt]));

        Assert.Single(lines, line => line.Contains("The disk is full.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_status_waits_for_its_events_to_reach_the_history()
    {
        var lines = await Follow(new(Halted with { News = [Halt] }, 1, []), new(Halted, 2, [Halt]), new(Aborted, 3, [Halt]));

        Assert.Equal(["event: event", "event: status", "event: end"], ListTypes(lines));
    }

    [Fact]
    public async Task A_status_is_sent_without_its_events_when_the_history_stays_behind()
    {
        var stuck = new Round(Halted with { News = [Halt] }, 1, []);

        var lines = await Follow(stuck, stuck, new(Aborted, 2, [Halt]));

        Assert.Equal(["event: status", "event: event", "event: end"], ListTypes(lines));
    }

    [Fact]
    public async Task The_stream_ends_when_the_server_begins_to_stop()
    {
        var server = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var following = FollowOn(server, new Round(Running, 1, []) { IsNeverAnswered = true });
        Assert.False(following.IsCompleted);

        server.StopApplication();

        Assert.Empty(ListTypes(await following.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)));
    }

    private static string[] ListTypes(string[] lines) => [.. lines.Where(line => line.StartsWith("event: ", StringComparison.Ordinal))];

    private static Task<string[]> Follow(params Round[] rounds) => FollowOn(new(NullLogger<ApplicationLifetime>.Instance), rounds);

    private static async Task<string[]> FollowOn(ApplicationLifetime server, params Round[] rounds)
    {
        var grains = DispatchProxy.Create<IGrainFactory, PlayedGrains>();
        ((PlayedGrains)grains).Rounds = rounds.AsEnumerable().GetEnumerator();
        using var body = new MemoryStream();
        await using var services = new ServiceCollection().AddSingleton<IHostApplicationLifetime>(server).BuildServiceProvider();
        var http = new DefaultHttpContext { Response = { Body = body }, RequestServices = services };

        await CampaignStream.Follow(ClusterId.Parse("c0123456789abcdef"), Id, after: 0, grains, http);

        return Encoding.UTF8.GetString(body.ToArray()).Split('\n');
    }

    /// <summary>What the orchestrator answers, and what the history has after that.</summary>
    internal sealed record Round(CampaignState Campaign, long Version, CampaignEvent[] History)
    {
        public bool IsNeverAnswered { get; init; }
    }

    /// <summary>An orchestrator and a history that play some rounds.</summary>
    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class PlayedGrains : DispatchProxy
    {
        public IEnumerator<Round> Rounds { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            switch (targetMethod!.Name)
            {
                case nameof(IClusterPatchOrchestrator.Watch):
                    Assert.True(Rounds.MoveNext(), "The stream has not ended.");
                    return Rounds.Current.IsNeverAnswered
                        ? new TaskCompletionSource<CampaignPage>().Task
                        : Task.FromResult(new CampaignPage(Rounds.Current.Campaign, Rounds.Current.Version));
                case nameof(ICampaignsGrain.Events):
                    return Task.FromResult<IReadOnlyList<CampaignEvent>>(Rounds.Current.History[(int)args![1]!..]);
                default:
                    var grain = (PlayedGrains)Create(targetMethod.ReturnType, typeof(PlayedGrains));
                    grain.Rounds = Rounds;
                    return grain;
            }
        }
    }
}
