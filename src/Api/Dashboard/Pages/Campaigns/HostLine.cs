using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>The steps of a host as people see them. Each stands for one or more of <see cref="NodeStep"/>.</summary>
public enum HostPhase
{
    /// <summary>The conditions before anything is changed.</summary>
    Check,

    /// <summary>Its guests are updated.</summary>
    UpdateGuests,

    /// <summary>It is updated.</summary>
    UpdateHost,

    /// <summary>From the approval of its restart until its guests have left.</summary>
    MoveGuests,

    /// <summary>It restarts, until it is known to be back.</summary>
    Restart,

    /// <summary>Its guests come back.</summary>
    MoveBack,

    /// <summary>It is watched.</summary>
    Verify,
}

/// <summary>One step in a host's line.</summary>
/// <param name="Name">What is done.</param>
/// <param name="Mood">How it stands.</param>
/// <param name="State">The same in a word, for those who do not see the icon.</param>
/// <param name="Detail">What came of it, or what is expected.</param>
/// <param name="Percent">How far it is.</param>
public sealed record HostStep(string Name, Mood Mood, string State, string Detail, int Percent);

/// <summary>What became of the updates of a host's guests.</summary>
/// <param name="Updated">How many succeeded.</param>
/// <param name="Failed">How many were tried or refused, and are not updated.</param>
/// <param name="Open">How many have not ended.</param>
/// <param name="Skipped">Each that was not tried, with its name and the reason.</param>
public sealed record GuestTally(int Updated, int Failed, int Open, IReadOnlyList<string> Skipped)
{
    internal static GuestTally Of(BatchView batch)
    {
        string[] skipped = [.. batch.Targets.Where(target => target.Refusal?.Code is "left-out").Select(target => target.Refusal!.Message)];
        var updated = batch.Targets.Count(target => target.Status is "succeeded");
        var open = batch.Targets.Count(target => target.Status is "waiting" or "pending" or "running");
        var dropped = batch.Targets.Count(target => target.Status is "dropped");
        return new(updated, batch.Targets.Count - updated - open - dropped - skipped.Length, open, skipped);
    }
}

/// <summary>A host's way through a rolling update, as a line of steps.</summary>
/// <param name="Campaign">The rolling update.</param>
/// <param name="Host">How far the host is.</param>
/// <param name="Stages">Its steps so far.</param>
/// <param name="Plan">Its plan from the start; null when that can't be read.</param>
/// <param name="Guests">Its guests' updates; null when there are none yet, or they can't be read.</param>
/// <param name="Now">The server's clock.</param>
public sealed record HostLine(
    CampaignView Campaign, NodeProgress Host, IReadOnlyList<NodeStage> Stages, NodePlan? Plan, GuestTally? Guests, DateTimeOffset Now)
{
    /// <summary>Whether the rolling update is at this host.</summary>
    public bool IsCurrent => Campaign.Current == Host.Node && Host.Step is not NodeStep.Pending;

    /// <summary>Its steps, without those that this rolling update has for no host.</summary>
    public IReadOnlyList<HostStep> Steps => field ??= [.. Enum.GetValues<HostPhase>().Where(IsOrdered).Select(StepOf)];

    /// <summary>How far it is, 0 to 100.</summary>
    public int Percent
    {
        get
        {
            if (Host.Step.IsEnd())
            {
                return 100;
            }

            var phases = Enum.GetValues<HostPhase>().Where(IsOrdered).ToArray();
            return 100 * phases.Count(phase => phase < PhaseNow) / phases.Length;
        }
    }

    /// <summary>How long it has taken; null before it has begun.</summary>
    public TimeSpan? Took => Stages is [var first, ..] ? EndOfLast - first.From : null;

    /// <summary>How it stands.</summary>
    public Mood Mood => Host.Step switch
    {
        _ when IsCurrent => MoodNow,
        NodeStep.Pending => Mood.Waiting,
        NodeStep.Failed when WasEnded => Mood.Neutral,
        NodeStep.Skipped when Host.Note is not null => Mood.Warning,
        _ => CampaignWords.MoodOf(Host),
    };

    /// <summary>The same in a few words.</summary>
    public string State => Host.Step switch
    {
        _ when IsCurrent && Campaign.Status is CampaignStatus.Halted => "Halted",
        _ when IsCurrent && MoodNow is Mood.Busy => Took is null ? "Running" : $"Running for {CampaignWords.Time(Took.Value)}",
        _ when IsCurrent => Campaign.Status is CampaignStatus.Paused ? "Paused" : "Waiting",
        NodeStep.Done => Took is null ? "Done" : $"Done in {CampaignWords.Time(Took.Value)}",
        NodeStep.Failed => WasEnded ? "Ended here" : "Failed",
        NodeStep.Skipped => "Skipped",
        _ when Host.IsPostponed => "Updated, waits for its reboot",
        _ => "Waits for its turn",
    };

    /// <summary>The guests whose update was skipped, as sentences with their names.</summary>
    public IReadOnlyList<string> SkippedGuests
    {
        get
        {
            if (Guests is { Failed: 0 } || (Guests is not null && Host.Step is NodeStep.PatchGuests))
            {
                return Guests.Skipped;
            }

            // Where no guest was left to update, or one was refused again, only the event names them.
            var texts = Stages.LastOrDefault(stage => stage.Step is NodeStep.PatchGuests)?.Texts ?? [];
            var told = texts.Where(text => text.StartsWith(GuestPatches.Skipped, StringComparison.Ordinal));
            return [.. Guests?.Skipped ?? [], .. told.Select(text => text[GuestPatches.Skipped.Length..])];
        }
    }

    private HostPhase? PhaseNow => Host.IsPostponed ? HostPhase.MoveGuests : Phase(Host.Step);

    private bool WasEnded => Campaign.Status is CampaignStatus.Aborted
        && (Host.Note is null || Campaign.Reason?.StartsWith(Host.Note, StringComparison.Ordinal) is true);

    private DateTimeOffset EndOfLast => Stages[^1].Step.IsEnd() ? Stages[^1].From : Campaign.EndedAt ?? Now;

    private Mood MoodNow => Campaign.Status switch
    {
        CampaignStatus.Halted => Mood.Bad,
        CampaignStatus.Paused when Host.Step.IsGate() => Mood.Waiting,
        _ when Campaign.HeldHost?.State is HeldHost.GoingOn => Mood.Busy,
        _ when Host.Step is NodeStep.Approval => Mood.Warning,
        _ => Mood.Busy,
    };

    /// <summary>The step that a step of the server belongs to; null before the host has begun and after its end.</summary>
    public static HostPhase? PhaseOf(NodeStep step) => step switch
    {
        NodeStep.Preflight => HostPhase.Check,
        NodeStep.PatchGuests => HostPhase.UpdateGuests,
        NodeStep.Patch or NodeStep.Assess => HostPhase.UpdateHost,
        NodeStep.Approval or NodeStep.Ready or NodeStep.CephFlagsOn or NodeStep.MaintenanceOn or NodeStep.Drain or NodeStep.LastLook =>
            HostPhase.MoveGuests,
        NodeStep.Reboot or NodeStep.CephRestart or NodeStep.Back => HostPhase.Restart,
        NodeStep.MaintenanceOff or NodeStep.CephFlagsOff or NodeStep.GuestsHome => HostPhase.MoveBack,
        NodeStep.RemoveKernel or NodeStep.Settle => HostPhase.Verify,
        _ => null,
    };

    /// <summary>The same for this host: a person's work, or the restart of Ceph's daemons, takes the place of the restart.</summary>
    private HostPhase? Phase(NodeStep step) => step switch
    {
        >= NodeStep.Approval and <= NodeStep.GuestsHome when Host.RestartedDaemons is not null => HostPhase.Restart,
        NodeStep.Approval when Campaign.Order.ByHand => HostPhase.Restart,
        NodeStep.Ready when Campaign.Order.ByHand => HostPhase.Check,
        _ => PhaseOf(step),
    };

    private bool IsOrdered(HostPhase phase) => phase switch
    {
        HostPhase.UpdateHost when Campaign.Order.ByHand => false,
        HostPhase.Check or HostPhase.UpdateHost => true,
        HostPhase.UpdateGuests => Campaign.Order.Guests is not GuestsFirst.None,
        HostPhase.Verify => Campaign.Order.Mode is PatchMode.Apply,
        HostPhase.Restart => Campaign.Order.MayStopCeph(),
        _ => Campaign.Order.TakesDown(),
    };

    private HostStep StepOf(HostPhase phase)
    {
        var name = NameOf(phase);
        var current = PhaseNow;
        if (IsCurrent && phase == current)
        {
            return Current(phase, name);
        }

        var isAhead = !Host.Step.IsEnd() && !(phase < current);
        if (isAhead)
        {
            return new(name, Mood.Waiting, "Waiting", Expected(phase), 0);
        }

        var own = Stages.Where(stage => Phase(stage.Step) == phase).ToArray();
        if (Stages.Count is 0 && Host.Step is not NodeStep.Skipped)
        {
            return new(name, Mood.Unknown, "Not known", "not known", 0);
        }

        if (own is [] || (phase is HostPhase.Restart && own.All(stage => stage.Step is NodeStep.Back)))
        {
            var isNeedless = !Host.Failed && Host.Step is not (NodeStep.Failed or NodeStep.Skipped) && Host.Note is null;
            return new(name, Mood.Neutral, "Not done", isNeedless ? "not needed" : "not done", 0);
        }

        if (!HasSucceeded(phase))
        {
            var isFailure = Host.Step is not NodeStep.Skipped && !WasEnded;
            return new(name, isFailure ? Mood.Bad : Mood.Warning, "Not finished", isFailure ? "failed" : "not finished", 100);
        }

        var hasSkips = phase is HostPhase.UpdateGuests && SkippedGuests.Count > 0;
        var isAway = phase is HostPhase.MoveBack && Host.Guests?.Any(move => move.Failure is not null) is true;
        return new(name, hasSkips || isAway ? Mood.Warning : Mood.Good, "Done", Joined(Result(phase), TimeOf(own)), 100);
    }

    private HostStep Current(HostPhase phase, string name)
    {
        var time = TimeOf([.. Stages.Where(stage => Phase(stage.Step) == phase)]);
        if (MoodNow is not Mood.Busy)
        {
            var asks = Campaign.Order.ByHand ? "Waits for you" : "Needs approval";
            var word = Host.Step is NodeStep.Approval && Campaign.Status is CampaignStatus.Running ? asks : State;
            return new(name, MoodNow, word, word.ToLowerInvariant(), MoodNow is Mood.Bad ? 100 : 10);
        }

        var (done, all) =
            (Host.Work.Count(work => work is { Vmid: not null, End: not null }), Host.Work.Count(work => work.Vmid is not null));
        if (phase is HostPhase.UpdateGuests && Guests is not null)
        {
            (done, all) = (Guests.Updated + Guests.Failed, Guests.Updated + Guests.Failed + Guests.Open);
        }

        if (all is 0)
        {
            return new(name, Mood.Busy, "Running", Joined(Host.WaitsFor is { Count: > 0 } ? "waiting" : null, time), 30);
        }

        return new(name, Mood.Busy, "Running", Joined($"{done} of {all}", time), Math.Max(5, 100 * done / all));
    }

    // A host that failed passes later steps to be put back, so only what it is known to have reached is green.
    private bool HasSucceeded(HostPhase phase)
    {
        if (!Host.Failed && Host.Step is not (NodeStep.Failed or NodeStep.Skipped) && !Host.Halts)
        {
            return true;
        }

        return phase switch
        {
            HostPhase.Check when Campaign.Order.ByHand => Stages.Any(stage => Phase(stage.Step) is HostPhase.MoveGuests),
            HostPhase.MoveGuests when Campaign.Order.ByHand => Stages.Any(stage => stage.Step is NodeStep.Approval),
            HostPhase.Restart when Campaign.Order.ByHand => Host.Approved,
            HostPhase.Check => Stages.Any(stage => stage.Step is NodeStep.PatchGuests or NodeStep.Patch),
            HostPhase.UpdateGuests => Stages.Any(stage => stage.Step is NodeStep.Patch),
            HostPhase.UpdateHost => Host.PatchedAt is not null,
            HostPhase.MoveGuests => Stages.Any(stage => stage.Step is NodeStep.Reboot),
            HostPhase.Restart => Host is { Rebooted: true, MissedKernel: null },
            HostPhase.MoveBack => Stages.Any(stage => stage.Step is NodeStep.Settle),
            _ => Stages[^1].Step.IsEnd(),
        };
    }

    private bool IsStandalone => CampaignWords.IsStandalone(Campaign.Votes, Campaign.Nodes.Count);

    private string NameOf(HostPhase phase) => (phase, Campaign.Order.Mode) switch
    {
        (HostPhase.UpdateGuests, PatchMode.DryRun) => "Check guests for updates",
        (HostPhase.UpdateHost, PatchMode.DryRun) => "Check node for updates",
        (HostPhase.UpdateGuests, _) => "Update guests",
        (HostPhase.UpdateHost, _) => "Update node",
        (HostPhase.Restart, _) when Campaign.Order.ByHand => "Your work",
        (HostPhase.Restart, _) when Host.RestartedDaemons is not null => "Restart Ceph",
        (HostPhase.Restart, _) => "Reboot",
        (HostPhase.MoveGuests, _) => IsStandalone ? "Shut down guests" : "Migrate guests",
        (HostPhase.MoveBack, _) => IsStandalone ? "Start guests" : "Migrate back",
        _ => phase.ToString(),
    };

    private string? Result(HostPhase phase) => phase switch
    {
        HostPhase.UpdateGuests when Guests is not null => CampaignWords.Guests([Guests], Campaign.Order.Mode),
        HostPhase.UpdateHost when Host.Unchanged => "no updates",
        HostPhase.MoveGuests or HostPhase.MoveBack when Host.Guests is { } moves => Show.Count(moves.Count, "guest"),
        HostPhase.Restart when Host.RestartedDaemons is { } daemons => string.Join(", ", daemons),
        HostPhase.Restart when Host.Kernel is not null && Plan?.FallbackKernel is { } before && before != Host.Kernel =>
            $"kernel {Show.Line(Host.Kernel, 40)}",
        _ => null,
    };

    private string Expected(HostPhase phase)
    {
        var forecast = Plan?.Forecast;
        var isDecided = Host.IsPostponed || PhaseOf(Host.Step) >= HostPhase.MoveGuests;
        var outlook = isDecided ? RebootOutlook.Expected : forecast?.Restart.Outlook;
        var down = forecast?.Guests?.Count(guest => guest.Kind is not DowntimeKind.None);
        return (phase, outlook) switch
        {
            (HostPhase.UpdateGuests, _) when Plan?.PatchedFirst is { } first =>
                Show.Count(first.Count(guest => guest.Reason is null), "guest"),
            (HostPhase.UpdateHost, _) when (forecast?.Packages?.Count ?? Plan?.PendingUpdates) is { } count => Show.Count(count, "update"),
            (HostPhase.Restart, _) when Campaign.Order.ByHand => "no time limit",
            (HostPhase.MoveBack, _) when Host.RestartedDaemons is not null => "not needed",
            (HostPhase.Restart, RebootOutlook.Expected) when forecast?.Restart.Reasons is ["new kernel", ..] => "for a new kernel",
            (HostPhase.Restart, RebootOutlook.Expected) => "expected",
            (HostPhase.Restart, RebootOutlook.Possible) => "possible",
            (HostPhase.Restart, RebootOutlook.NotExpected) => "not expected",
            (HostPhase.Restart, RebootOutlook.None) => "no reboot",
            (HostPhase.Restart, _) => "not known yet",
            (HostPhase.MoveGuests, RebootOutlook.Expected) when down > 0 => down is 1 ? "1 goes down" : $"{down} go down",
            (HostPhase.MoveGuests or HostPhase.MoveBack, not RebootOutlook.Expected) => "if it reboots",
            (HostPhase.MoveBack, _) when (Host.Guests ?? Plan?.Guests) is { } moves => Show.Count(moves.Count, "guest"),
            (HostPhase.Verify, _) => CampaignWords.Time(
                TimeSpan.FromSeconds(Campaign.Order.Canary == Host.Node
                    ? Campaign.Order.SoakSeconds : Campaign.Order.Limits.SettleSeconds)),
            _ => string.Empty,
        };
    }

    private string? TimeOf(NodeStage[] stages)
    {
        if (stages is [])
        {
            return null;
        }

        return CampaignWords.Time(TimeSpan.FromTicks(stages.Sum(stage => ((stage.Until ?? EndOfLast) - stage.From).Ticks)));
    }

    private static string Joined(params string?[] parts) => string.Join(", ", parts.OfType<string>());
}
