using System.Globalization;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>What a guest's reboot must satisfy before it is begun, and how it is seen to have ended.</summary>
internal static class GuestRebootChecks
{
    /// <summary>Why the job itself is not acceptable; null when it is.</summary>
    public static Cause? Refusal(RebootGuest job) => job switch
    {
        { Vmid.Value: < Vmid.Smallest or > Vmid.Largest } => Cause.Invalid($"{job.Vmid} is not a vmid"),
        { TimeoutSeconds: < 1 or > 86400 } => Cause.Invalid($"a timeout of {job.TimeoutSeconds.ToString(CultureInfo.InvariantCulture)} s is not from 1 to 86400"),
        { WaitSeconds: < 0 or > 86400 } => Cause.Invalid($"a wait of {job.WaitSeconds.ToString(CultureInfo.InvariantCulture)} s is not from 0 to 86400"),
        _ => null,
    };

    /// <summary>
    /// Why the guest may not be restarted now; both null when it may. A lock may go: Proxmox VE's own <c>reboot</c> does not look at it, stops the
    /// guest and then cannot start it.
    /// </summary>
    public static (Cause? Refusal, string? Lock) Of(Vmid vmid, GuestConfFile? file, GuestProcess? process)
    {
        if (file is null)
        {
            return (new(JobCode.NotOnNode, $"guest {vmid} is not on this host"), null);
        }

        var (conf, what) = (GuestConf.Parse(file.Type, file.Text), Word(file.Type));
        return (conf, process) switch
        {
            ({ Template: true }, _) => (new(JobCode.Template, $"{what} is a template"), null),
            ({ Lock: { } held }, _) => (null, $"{what} is locked ({PlainText.Of(held, 40)})"),
            (_, { Status: GuestStatus.Running, First: not null }) => (null, null),
            (_, { Status: GuestStatus.Stopped }) => (new(NotRunning(file.Type), $"{what} is not running"), null),
            _ => (Cause.Unknown($"cannot tell whether {what} {vmid} runs: {PlainText.Of(process?.Problem ?? "it was not asked")}"), null),
        };
    }

    /// <summary>The command. Half of the time is for the clean stop, the other half for coming back.</summary>
    public static IReadOnlyList<string> Command(RebootGuest job, GuestType type) =>
        [type is GuestType.Lxc ? "pct" : "qm", "reboot", job.Vmid.ToString(), "--timeout", Math.Max(1, job.TimeoutSeconds / 2).ToString(CultureInfo.InvariantCulture)];

    /// <summary>Container or VM, in a person's words.</summary>
    public static string Word(GuestType type) => type is GuestType.Lxc ? "container" : "VM";

    /// <summary>The code of a guest that does not run.</summary>
    public static string NotRunning(GuestType type) => type is GuestType.Lxc ? JobCode.ContainerNotRunning : JobCode.VmNotRunning;

    /// <summary>How it has ended; null while it has not.</summary>
    public static SeenEnd? Of(GuestRebootSeen seen)
    {
        // Under another boot of the host every process is another one, whatever its number.
        var anew = seen.Guest is { Status: GuestStatus.Running, First: { } now } && (seen.AnotherBoot || now != seen.Before);
        return seen switch
        {
            { ExitCode: { } code and not 0, AnotherBoot: false } => SeenEnd.Of(new Cause(
                JobCode.CommandFailed, $"{seen.Program} reboot: exit code {code.ToString(CultureInfo.InvariantCulture)}: {seen.Words}{(anew ? "; the guest did reboot" : string.Empty)}")),
            _ when anew && (seen.ExitCode is 0 || !seen.CommandRuns || seen.IsLate) => new(JobOutcome.Succeeded, seen.AnotherBoot ? "the host itself was rebooted meanwhile" : null),
            { IsLate: true } => SeenEnd.Of(new Cause(JobCode.Timeout, $"timeout: {Late(seen)}")),
            _ => null, // a guest that has a new first process while the command still works on it may yet fail to start
        };
    }

    private static string Late(GuestRebootSeen seen) => seen.Guest switch
    {
        { Status: GuestStatus.Stopped } => "the guest is stopped and has not come back",
        { Status: GuestStatus.Running, First: not null } => "the guest still runs and has not been rebooted",
        var guest => $"cannot tell whether the guest came back: {PlainText.Of(guest.Problem ?? "its state is not known")}",
    };
}

/// <summary>How a job is seen to have ended.</summary>
internal sealed record SeenEnd(JobOutcome Outcome, string? Detail, string? Code = null)
{
    /// <summary>It has succeeded, and there is nothing to say.</summary>
    public static SeenEnd Good { get; } = new(JobOutcome.Succeeded, null);

    /// <summary>It has failed.</summary>
    public static SeenEnd Of(Cause cause) => new(JobOutcome.Failed, cause.Text, cause.Code);

    /// <summary>The same end with more said of it.</summary>
    public SeenEnd And(string more) => this with { Detail = $"{Detail}; {more}" };
}

/// <summary>One look at a guest that is being restarted.</summary>
/// <param name="Program">pct or qm.</param>
/// <param name="Before">Its first process as it was.</param>
/// <param name="Guest">As it is.</param>
/// <param name="ExitCode">The command's; null while there is none, or when it is lost.</param>
/// <param name="Words">What the command said last.</param>
/// <param name="CommandRuns">Whether the command still runs.</param>
/// <param name="AnotherBoot">Whether the host was restarted since.</param>
/// <param name="IsLate">Whether the deadline has passed.</param>
internal sealed record GuestRebootSeen(
    string Program, FirstProcess? Before, GuestProcess Guest, int? ExitCode, string Words, bool CommandRuns, bool AnotherBoot, bool IsLate);
