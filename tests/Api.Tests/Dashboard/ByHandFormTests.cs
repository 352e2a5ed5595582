using NannyOrleans.Api.Dashboard.Pages.Campaigns;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class ByHandFormTests
{
    [Fact]
    public void The_form_sends_no_option_that_was_chosen_before_and_means_nothing_by_hand()
    {
        var form = OrderForm.Read(["mode:apply", "by_hand:true", "reboot:always", "approve_reboots:true", "drain:shutdown"]);
        Assert.Equal(["by_hand", "drain", "mode"], form.Body().Keys.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(CampaignStatus.Running, null, Permissions.All, "You may upgrade and reboot pve1 now.", "go on")]
    [InlineData(CampaignStatus.Running, null, Permissions.Operate, "A user who may approve", null)]
    [InlineData(CampaignStatus.Paused, "nodes", Permissions.All, "Do not reboot pve1 now", "go on")]
    [InlineData(CampaignStatus.Aborting, "online", Permissions.All, "The end waits for pve1", "Stop waiting")]
    public async Task The_note_says_what_the_person_may_do(
        CampaignStatus status, string? gate, Permissions powers, string text, string? button)
    {
        GateResult[]? waits = gate is null ? null : [new(gate, GateVerdict.Wait, "Why.")];
        var node = new NodeProgress(NodeName.Parse("pve1"), NodeStep.Approval) { WaitsFor = waits };
        var campaign = new CampaignState
        {
            Id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9"),
            Order = new(PatchMode.Apply, "admin") { ByHand = true },
            Status = status,
            Nodes = [node],
        };
        await using var pages = DrawnPages.With(new SaidClient(_ => new(404, [])));
        var view = CampaignView.Of(Support.Some.Cluster(), campaign);
        var html = await pages.Draw<HeldHostNote>(new Dictionary<string, object?> { ["Of"] = view, ["Permissions"] = powers });
        Assert.Contains(text, html, StringComparison.Ordinal);
        Assert.Equal(button is not null, html.Contains(button ?? "<button", StringComparison.Ordinal));
    }
}
