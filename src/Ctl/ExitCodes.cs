namespace NannyOrleans.Ctl;

/// <summary>What the program's exit code says.</summary>
internal static class ExitCodes
{
    /// <summary>All that was asked for was done.</summary>
    public const int Done = 0;

    /// <summary>Nothing of it was done: a refusal, a failure, a server that does not answer.</summary>
    public const int Failed = 1;

    /// <summary>Wrong usage, or a value that this program or the server does not take. Nothing was changed.</summary>
    public const int Usage = 2;

    /// <summary>Some of it was not done: a machine failed or was skipped, a rolling update halted, a machine is not compliant.</summary>
    /// <remarks>Of <c>cve</c>: a machine is affected. Of <c>upgrade-check</c>: a host has failures.</remarks>
    public const int NotAll = 3;

    /// <summary>Of <c>cve</c>: no machine is known to be affected, but one may be. Of <c>upgrade-check</c>: a host has no result.</summary>
    public const int NotKnown = 4;

    /// <summary>Of <c>release-upgrade</c>: nothing has failed, but an obstacle or a hold blocks a container's upgrade.</summary>
    public const int Blocked = 5;

    /// <summary>A person ended the watching, not what is watched: 128 and SIGINT.</summary>
    public const int Left = 130;

    /// <summary>The code for so many things of which so many were done.</summary>
    public static int Of(int done, int asked) => done == asked ? Done : done is 0 ? Failed : NotAll;
}
