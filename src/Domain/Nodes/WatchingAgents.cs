using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Nodes;

/// <summary>The server's words for an agent with <c>watch_only: true</c>. <see cref="WatchOnly"/> says what such an agent does.</summary>
public static class WatchingAgents
{
    /// <summary>The refusal of a change on its machine or in a guest of it, with the cure.</summary>
    public static Refusal Refusal(NodeName node) => new(
        JobCode.WatchOnly,
        $"{node} is set to watch only, so its agent changes nothing there. To end that, run on {node}: {WatchOnly.EndLine}");
}
