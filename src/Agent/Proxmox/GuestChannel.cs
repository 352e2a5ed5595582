using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>
/// The way to one VM's QEMU guest agent, for one piece of work. A backup or a replication may freeze the VM's file systems at any moment.
/// Whoever has frozen them thaws them: here that is only waited for.
/// </summary>
internal sealed class GuestChannel(Host host, Vmid vmid, TimeProvider clock)
{
    /// <summary>As long as Proxmox VE lets a freeze take.</summary>
    public static readonly TimeSpan LongestFreeze = TimeSpan.FromHours(1);

    private const int Tries = 3;
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    private readonly Programs programs = new(host);

    /// <summary>How long all freezes together are waited for.</summary>
    public TimeSpan FreezeLimit { get; init; } = LongestFreeze;

    /// <summary>Called when a wait for a thaw begins, with words for a person.</summary>
    public Action<string>? WaitsFor { get; init; }

    /// <summary>How long was waited for thaws so far. Nothing in the VM could work in that time.</summary>
    public TimeSpan Frozen { get; private set; }

    /// <summary>Runs one <c>qm guest exec</c>, and runs it again after a freeze. Its command must be one that may run twice.</summary>
    /// <returns>What the command wrote, or why there is nothing to go by.</returns>
    public async Task<(string? Output, Cause? Problem)> Exec(Func<Task<ProgramEnd>> qm, CancellationToken cancellationToken)
    {
        var triesLeft = Tries;
        while (true)
        {
            var answer = GuestExec.Of(await qm());
            if (answer.Problem?.Code is not JobCode.GuestExecForbidden)
            {
                return answer;
            }

            // A frozen guest agent refuses in the same words as one whose configuration forbids commands. Most freezes are over
            // before anybody can ask, so only a refusal that stays is the configuration's.
            var frozenBefore = Frozen;
            if (!await UntilThawed(cancellationToken))
            {
                return (null, GuestExec.Frozen);
            }

            triesLeft = Frozen > frozenBefore ? Tries : triesLeft - 1;
            if (triesLeft is 0)
            {
                return answer;
            }
        }
    }

    /// <summary>Waits while the VM says that it is frozen. False when it still is after <see cref="FreezeLimit"/>.</summary>
    public async Task<bool> UntilThawed(CancellationToken cancellationToken)
    {
        var frozenBefore = Frozen;
        var began = clock.GetTimestamp();
        for (var pause = FirstPause; await IsFrozen(cancellationToken); pause = pause < LongestPause / 2 ? pause * 2 : LongestPause)
        {
            if (Frozen >= FreezeLimit)
            {
                return false;
            }

            if (pause == FirstPause)
            {
                WaitsFor?.Invoke("waiting: the VM's file systems are frozen, as for a backup");
            }

            await Task.Delay(pause, clock, cancellationToken);
            Frozen = frozenBefore + clock.GetElapsedTime(began);
        }

        return true;
    }

    /// <summary>True when the guest agent says that the file systems are frozen.</summary>
    public async Task<bool> IsFrozen(CancellationToken cancellationToken) =>
        (await Ask("fsfreeze-status", cancellationToken)).Output.Trim() is "frozen";

    /// <summary>Asks for the VM's system, which runs no command in it; null when the guest agent does not say.</summary>
    public async Task<OsRelease?> AskSystem(CancellationToken cancellationToken) =>
        QemuAgent.SystemOf((await Ask("get-osinfo", cancellationToken)).Output);

    /// <summary>True when the guest agent says that it runs no commands. So it does while it is frozen, too.</summary>
    public async Task<bool> ForbidsCommands(CancellationToken cancellationToken) =>
        QemuAgent.ForbidsCommands((await Ask("info", cancellationToken)).Output);

    private Task<ProgramEnd> Ask(string command, CancellationToken cancellationToken) =>
        programs.Run("qm", ["guest", "cmd", vmid.ToString(), command], AskLimit, 64 << 10, cancellationToken);
}
