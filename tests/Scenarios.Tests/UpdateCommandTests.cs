using System.Collections.Concurrent;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The commands around the update of a VM with an agent of its own, whose host makes the snapshot in between.</summary>
public sealed class UpdateCommandTests : IAsyncLifetime
{
    private static readonly CommandRun Before = new(CommandMoment.Before, Succeeded: true);
    private static readonly GuestSettings Commands = new() { AllowCommands = true, Before = new("stop"), After = new("start") };

    private readonly ConcurrentDictionary<JobId, int> seen = [];
    private readonly ConcurrentQueue<string> trace = [];
    private readonly TaskCompletionSource released = new();
    private InProcessFleet fleet = null!;
    private string story = string.Empty;
    private string vm = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        var guest = Guest("own") with { Type = GuestType.Qemu, SmbiosUuid = $"{Guid.NewGuid()}" };
        vm = $"{guest.Vmid}";
        await fleet.AddCluster(1, guest);
        await fleet.AddAgentInside(guest);
        foreach (var agent in fleet.Agents)
        {
            agent.Host.Capabilities = [Capability.Protection, Capability.Applications, Capability.UpdateCommands];
            agent.Instead = Answer;
        }

        await fleet.ConnectHosts();
        var groups = fleet.Grains.GetGrain<IGroupsGrain>(0);
        await groups.Protect(ProtectionScopes.Default, new() { Method = ProtectionMethod.Snapshot, Rollback = RollbackRule.WithData });
        Assert.Null(await groups.SetGuestSettings((await fleet.Machine(vm)).Id, Commands));
    }

    public ValueTask DisposeAsync()
    {
        released.TrySetResult();
        return fleet.DisposeAsync();
    }

    [Theory]
    [InlineData("good", null, "Prepare, save, Install", "Before, After", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("before fails", "command-before-failed", "Prepare", "Before, After", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("no snapshot", "no-protection", "Prepare, save, Conclude failed", "Before, After")]
    [InlineData("worse", "rolled-back", "Prepare, save, Install, back, Conclude rolled-back, probes", "Before, After, AfterRollback")]
    [InlineData("cancel", "cancelled", "Prepare, save, Conclude cancelled", "Before, After", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("cancel, after fails", "command-after-failed", "Prepare, save, Conclude cancelled", "Before, After")]
    [InlineData("restart", "no-protection", "Prepare, save, Conclude failed", "Before, After", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task The_command_after_runs_however_it_ends(string how, string? code, string jobs, string commands)
    {
        story = how;
        var id = await fleet.Install(vm);
        if (how is "restart" || how.StartsWith("cancel", StringComparison.Ordinal))
        {
            await fleet.Until(() => Task.FromResult(trace.Contains("save")), yes => yes, "the snapshot");
            var operation = await fleet.Grains.GetGrain<IOperationGrain>(id.Value).Get();
            await (how is "restart" ? fleet.Restart() : fleet.Grains.NodeOf(operation!).Cancel(id));
            released.SetResult();
        }

        var ended = await fleet.End(id);
        Assert.Equal((code, jobs), (ended.Failure?.Code, string.Join(", ", trace)));
        Assert.Equal(commands, string.Join(", ", ended.Commands!.Select(run => run.When)));
    }

    private Task<JobReport>? Answer(Job job)
    {
        var name = job switch
        {
            PatchJob { Part: { } part } => $"{part.Step} {part.Result}".Trim(),
            ProtectGuest => "save",
            RollBackGuest => "back",
            Diagnose { Protection: not null } => "probes",
            _ => null,
        };
        if (name is not null && seen.TryAdd(job.Id, 0))
        {
            trace.Enqueue(name);
        }

        return name is null ? null : End(job);
    }

    private async Task<JobReport> End(Job job)
    {
        var good = new JobReport(job.Id, JobOutcome.Succeeded, null);
        var after = new CommandRun(CommandMoment.After, Succeeded: story is not "cancel, after fails");
        switch (job)
        {
            case PatchJob { Part.Step: UpdateStep.Prepare } when story is "before fails":
                return good with { Outcome = JobOutcome.Failed, Code = JobCode.CommandBeforeFailed, Commands = [Before, after] };
            case PatchJob { Part.Step: UpdateStep.Prepare }:
                return good with { Evidence = new() { Before = [] }, Commands = [Before] };
            case PatchJob { Part.Step: UpdateStep.Install }:
                return good with
                {
                    StandardOutput = """{"mode":"apply","packages":[],"kept_back":[],"held":[],"removed":[],"failed":[]}""",
                    Evidence = new() { Before = [], Failed = story is "worse" ? [new("tcp port 80", "gone")] : [] },
                    Commands = [Before, after],
                };
            case PatchJob:
                return good with { Commands = [story is "worse" ? after with { When = CommandMoment.AfterRollback } : after] };
            case ProtectGuest save when story is "good" or "worse":
                return good with { Evidence = new() { Snapshot = new(RestorePoint.NameFor(save.Update), fleet.Now) } };
            case ProtectGuest:
                await (story is "no snapshot" ? Task.CompletedTask : released.Task);
                return good with { Evidence = new() { Unprotected = "its storage is full" } };
            default:
                return good with { Evidence = new() { RolledBack = job is RollBackGuest, StillFailing = [] } };
        }
    }
}
