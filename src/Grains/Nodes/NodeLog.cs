using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

/// <summary>The log events about a node's agent and jobs. All parts of <see cref="NodeGrain"/> log in its category.</summary>
internal static partial class NodeLog
{
    [LoggerMessage(1001, LogLevel.Information, "Node {Node}: agent {Agent} is registered")]
    public static partial void Enrolled(ILogger logger, NodeKey node, AgentId agent);

    [LoggerMessage(1015, LogLevel.Information, "Node {Node}: its agent was revoked")]
    public static partial void Revoked(ILogger logger, NodeKey node);

    [LoggerMessage(1002, LogLevel.Information, "Node {Node}: agent connected, session {Epoch}")]
    public static partial void Attached(ILogger logger, NodeKey node, long epoch);

    [LoggerMessage(1003, LogLevel.Information, "Node {Node}: agent disconnected, session {Epoch}")]
    public static partial void Detached(ILogger logger, NodeKey node, long epoch);

    [LoggerMessage(1004, LogLevel.Information, "Node {Node}: sending job {Job}")]
    public static partial void Sending(ILogger logger, NodeKey node, JobId job);

    [LoggerMessage(1005, LogLevel.Information, "Node {Node}: job {Job} ended {Status}")]
    public static partial void Ended(ILogger logger, NodeKey node, JobId job, OperationStatus status);

    [LoggerMessage(1008, LogLevel.Error, "Node {Node}: job {Job} was cancelled and its end could not be stored yet")]
    public static partial void NotEnded(ILogger logger, NodeKey node, JobId job, Exception failure);

    [LoggerMessage(1010, LogLevel.Warning, "Node {Node}: no answer about restart {Job} for {Waited}; giving up")]
    public static partial void GivenUp(ILogger logger, NodeKey node, JobId job, TimeSpan waited);

    [LoggerMessage(1009, LogLevel.Information, "Node {Node}: telling the agent to end job {Job}")]
    public static partial void Cancelling(ILogger logger, NodeKey node, JobId job);

    [LoggerMessage(1007, LogLevel.Warning, "Node {Node}: inventory refused ({Code}): {Reason}")]
    public static partial void Refused(ILogger logger, NodeKey node, string code, string reason);

    [LoggerMessage(1016, LogLevel.Information, "Node {Node}: the guest of job {Job} is on {Next}, and the job goes there")]
    public static partial void Following(ILogger logger, NodeKey node, JobId job, NodeName next);

    [LoggerMessage(1006, LogLevel.Error, "Node {Node}: job {Job} could not be sent")]
    public static partial void NotSent(ILogger logger, NodeKey node, JobId job, Exception failure);
}
