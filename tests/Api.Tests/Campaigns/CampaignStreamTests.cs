using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Microsoft.AspNetCore.Http;
using NannyOrleans.Api.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Campaigns;

public sealed class CampaignStreamTests
{
    [Fact]
    public async Task A_status_is_sent_also_when_its_event_was_read_before_it()
    {
        var id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9");
        var running = new CampaignState { Id = id, Order = new(PatchMode.Apply, "admin"), Status = CampaignStatus.Running };
        var halted = running with { Status = CampaignStatus.Halted, Reason = "The disk is full.", Events = 1 };
        var aborted = halted with { Status = CampaignStatus.Aborted, Reason = null };
        var grains = DispatchProxy.Create<IGrainFactory, PlayedGrains>();
        ((PlayedGrains)grains).Pages = new([new(running, 1), new(halted, 2), new(halted, 2), new(aborted, 3)]);
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { Response = { Body = body } };

        await CampaignStream.Follow(ClusterId.Parse("c0123456789abcdef"), id, after: 0, grains, http);

        var lines = Encoding.UTF8.GetString(body.ToArray()).Split('\n');
        Assert.Single(lines, line => line.Contains("The disk is full.", StringComparison.Ordinal));
    }

    /// <summary>An orchestrator that gives these pages, and a history that has one event from the start.</summary>
    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class PlayedGrains : DispatchProxy
    {
        public Queue<CampaignPage> Pages { get; set; } = [];

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            switch (targetMethod!.Name)
            {
                case nameof(IClusterPatchOrchestrator.Watch):
                    return Task.FromResult(Pages.Dequeue());
                case nameof(ICampaignsGrain.Events):
                    var halt = new CampaignEvent(1, DateTimeOffset.UnixEpoch, null, null, "Halted.", null);
                    return Task.FromResult<IReadOnlyList<CampaignEvent>>(args![1] is 0 ? [halt] : []);
                default:
                    var grain = (PlayedGrains)Create(targetMethod.ReturnType, typeof(PlayedGrains));
                    grain.Pages = Pages;
                    return grain;
            }
        }
    }
}
