namespace NannyOrleans.Agent.Isolations;

/// <summary>
/// Watches the control group whose connections pass a container's filter. Besides our own scripts, it gets every <c>pct enter</c>, and
/// every daemon that an update starts without systemd.
/// </summary>
internal sealed class LoginWatch : IDisposable
{
    private const string Entered = "somebody has entered the container from its host";
    private const int Samples = 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ControlGroup group;
    private readonly TimeProvider clock;
    private readonly Func<string, Task> remember;
    private readonly ITimer timer;
    private string? finding;

    /// <param name="group">The control group.</param>
    /// <param name="clock">Times the samples.</param>
    /// <param name="remember">Stores the first finding for a later agent.</param>
    public LoginWatch(ControlGroup group, TimeProvider clock, Func<string, Task> remember)
    {
        this.group = group;
        this.clock = clock;
        this.remember = remember;
        timer = clock.CreateTimer(_ => Sample(), null, TimeSpan.Zero, Interval);
    }

    /// <summary>
    /// True when a command from the host has a terminal. dpkg gives its own children one, but their parent is in the group.
    /// </summary>
    public static bool HasLogin(IReadOnlyList<GroupMember> members) =>
        members.Any(member => member.HasTerminal && !members.Any(other => other.Pid == member.Parent));

    /// <summary>Says who may have bypassed the filter; null for nobody. None of the update's scripts may be running.</summary>
    public async Task<string?> FindBypass(CancellationToken stopping)
    {
        // The inventory and other guests' health checks also enter the container, but only for a moment.
        var lasting = Sample();
        for (var sample = 1; sample < Samples && lasting.Length > 0; sample++)
        {
            await Task.Delay(Interval, clock, stopping);
            lasting = [.. lasting.IntersectBy(Sample().Select(member => member.Pid), member => member.Pid)];
        }

        return finding ?? (lasting.Length is 0 ? null : $"{lasting[0].Program} was started without systemd, so it could reach the network");
    }

    public void Dispose() => timer.Dispose();

    private GroupMember[] Sample()
    {
        try
        {
            var members = group.ListMembers();
            if (HasLogin(members) && Interlocked.CompareExchange(ref finding, Entered, null) is null)
            {
                _ = remember(Entered);
            }

            return members;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            finding ??= "its processes could not be watched";
            return [];
        }
    }
}
