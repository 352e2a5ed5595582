using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>What <c>qm guest exec</c> says. Its own exit code is 0 whatever the command's is: only the answer tells.</summary>
internal static class GuestExec
{
    /// <summary>Why nothing runs in a VM that stays frozen.</summary>
    public static readonly Cause Frozen = new(JobCode.VmFrozen, CheckText.FrozenText);

    /// <summary>Why nothing runs where the guest agent's configuration forbids it.</summary>
    public static readonly Cause Forbidden = new(
        JobCode.GuestExecForbidden,
        "the VM's guest agent forbids guest-exec; allow guest-exec and guest-exec-status in the VM's /etc/sysconfig/qemu-ga "
        + "(RHEL family) or /etc/qemu/qemu-ga.conf, and restart qemu-guest-agent");

    /// <summary>Why there is no answer when qm has waited its seconds for one.</summary>
    public static readonly Cause TimedOut = new(
        JobCode.GuestAgentSilent, "the QEMU guest agent in the VM does not answer; after a boot it may take 100 s");

    /// <summary>Reads how <c>qm guest exec</c> has ended.</summary>
    public static (string? Output, Cause? Problem) Of(ProgramEnd end) => end switch
    {
        { Problem: null } => Read(end.Output),
        { ExitCode: null } => (null, new(JobCode.CommandFailed, end.Problem)),
        _ => (null, Refusal(end.Error)),
    };

    /// <summary>Reads an answer of <c>qm guest exec</c> that exited with 0.</summary>
    /// <returns>What the command wrote, when it ended with 0 and the answer is whole; else why there is nothing to go by.</returns>
    public static (string? Output, Cause? Problem) Read(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var root = document.RootElement;
            if (root.ValueKind is not JsonValueKind.Object)
            {
                return (null, NoAnswer);
            }

            if (!IsSet(root, "exited"))
            {
                return (null, LenientJson.Number(root, "pid") is null ? NoAnswer : new(JobCode.GuestAgentSilent, "the command in the VM did not end in time"));
            }

            if (LenientJson.Number(root, "exitcode") is not { } code)
            {
                return (null, new(JobCode.Killed, "the command in the VM was killed"));
            }

            if (code is not 0)
            {
                var said = Text(root, "err-data").Trim() is { Length: > 0 } text ? $": {QuotedOutput.Of(text)}" : string.Empty;
                return (null, new(JobCode.CommandFailed, string.Create(CultureInfo.InvariantCulture, $"the command in the VM ended with {code}{said}")));
            }

            // A part is never taken for the whole. A flag that cannot be read is one that is set.
            return LenientJson.Property(root, "out-truncated") is not null && LenientJson.Number(root, "out-truncated") is not 0
                ? (null, new(JobCode.CommandFailed, "the VM's answer was cut off"))
                : (Text(root, "out-data"), null);
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException) // the last: text that is no Unicode
        {
            return (null, NoAnswer);
        }
    }

    /// <summary>Why a VM cannot be worked in, from what <c>qm</c> wrote to standard error when it failed, in words that say what to do.</summary>
    public static Cause Refusal(string error) => error switch
    {
        _ when Says(error, "No QEMU guest agent configured") =>
            new(JobCode.NoGuestAgent, "the VM has no QEMU guest agent configured; enable it in the VM's options (agent: 1) and reboot the VM"),
        _ when Says(error, "QEMU guest agent is not running") =>
            new(JobCode.GuestAgentSilent, "the QEMU guest agent is not running in the VM; install and start qemu-guest-agent there"),
        _ when Says(error, "got timeout") => TimedOut,
        _ when Says(error, "guest-exec")
            && (Says(error, "disabled") || Says(error, "not been found") || Says(error, "not allowed")) => Forbidden,
        _ when Says(error, "Agent error: PID") || Says(error, "Invalid parameter 'pid'") =>
            new(JobCode.GuestAgentSilent, "the QEMU guest agent in the VM has restarted, and has lost the command"),
        _ when Says(error, "/qemu-server/") && Says(error, ".conf' does not exist") => new(JobCode.NotOnNode, "the VM is not on this host"),
        _ when Says(error, "is not running") => new(JobCode.VmNotRunning, "the VM is not running"),
        _ when error.Trim() is { Length: > 0 } text => new(JobCode.CommandFailed,
            $"no command could be run in the VM: {QuotedOutput.Of(text)}"),
        _ => new(JobCode.CommandFailed, "no command could be run in the VM, and qm did not say why"),
    };

    // qm takes each byte for a character of Latin-1, so UTF-8 comes encoded twice.
    private static string Text(JsonElement root, string name)
    {
        var text = LenientJson.Text(root, name) ?? string.Empty;
        if (Ascii.IsValid(text) || text.AsSpan().ContainsAnyExceptInRange('\0', '\u00ff'))
        {
            return text;
        }

        var bytes = Encoding.Latin1.GetBytes(text);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : text;
    }

    private static bool IsSet(JsonElement root, string name) => LenientJson.Number(root, name) is 1 || LenientJson.Property(root, name) is { ValueKind: JsonValueKind.True };

    private static bool Says(string error, string words) => error.Contains(words, StringComparison.Ordinal);

    private static readonly Cause NoAnswer = new(JobCode.CommandFailed, "qm guest exec gave no answer that can be read");
}
