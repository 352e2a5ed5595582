namespace NannyOrleans.Ctl;

/// <summary>What the program's exit code says. The reference shows these comments; the remarks name the commands that differ.</summary>
internal static class ExitCodes
{
    /// <summary>Done.</summary>
    /// <remarks>
    /// <c>cve</c>: no machine is affected. <c>packages</c>: the answer is complete, and no machine has a lower version than you named.
    /// <c>apply --dry-run</c>: the file is right.
    /// </remarks>
    public const int Done = 0;

    /// <summary>Failed or refused, or the server does not answer.</summary>
    /// <remarks>
    /// <c>diagnose</c>: there is a problem. <c>apply</c>: the file is wrong, and nothing was changed. <c>rollback</c>: also when the guest
    /// still fails its probes.
    /// </remarks>
    public const int Failed = 1;

    /// <summary>Wrong usage, or a value that <c>nannyctl</c> or the server does not accept. Nothing was changed.</summary>
    /// <remarks><c>apply</c>: also when the file can't be opened.</remarks>
    public const int Usage = 2;

    /// <summary>Partly done: a machine has failed or was skipped, or a rolling update has halted.</summary>
    /// <remarks>
    /// <c>compliance status</c>: a machine is not compliant. <c>cve</c>: a machine is affected, also with an accepted risk.
    /// <c>upgrade-check</c>: a host has failures. <c>packages</c>: a machine has a lower version or is not known, or the answer is too
    /// long. <c>apply</c>: only a part was stored.
    /// </remarks>
    public const int NotAll = 3;

    /// <summary>Not known.</summary>
    /// <remarks>
    /// <c>cve</c>: no machine is known to be affected, but one may be. <c>upgrade-check</c>: no failure is known, but a host has no result.
    /// </remarks>
    public const int NotKnown = 4;

    /// <summary>Blocked.</summary>
    /// <remarks>
    /// <c>release-upgrade</c>: nothing has failed, but an obstacle or a hold blocks an upgrade, or a rehearsal is only partial.
    /// </remarks>
    public const int Blocked = 5;

    /// <summary>You stopped watching, with Ctrl+C. Work that has started goes on.</summary>
    public const int Left = 130;

    /// <summary>The code for so many things of which so many were done.</summary>
    public static int Of(int done, int asked) => done == asked ? Done : done is 0 ? Failed : NotAll;
}
