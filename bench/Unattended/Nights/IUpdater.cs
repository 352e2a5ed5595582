namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The tool that installs a night's updates.</summary>
internal interface IUpdater : IAsyncDisposable
{
    /// <summary>The schedules that update or reboot guests on a Sunday, in order.</summary>
    IReadOnlyList<string> GuestSchedules { get; }

    Task Install();

    /// <summary>Starts a run of a schedule now, and returns its summary when it has ended.</summary>
    Task<string> RunSchedule(string name);

    Task StartHostSchedule();

    /// <summary>Says how the node's update has ended, starting with "completed" after a success; null while it is running.</summary>
    Task<string?> FindOutcomeOfHostSchedule();

    /// <summary>Stops the tool's processes on the node, which the lab's shutdown does not reach.</summary>
    Task OnNodeOff();

    void OnNodeBoot();

    Task WaitUntilIdle();

    Task<IMorning> ReadMorning();

    /// <summary>Lists the notifications since the previous call, including those that are still to be sent.</summary>
    Task<List<Notification>> CollectNotifications();

    /// <summary>Saves the tool's own records among the night's logs.</summary>
    Task SaveState();
}
