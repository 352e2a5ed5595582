using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What a campaign says about the guests of a node. Only a report says where a guest is, never a command's end.</summary>
internal static class MoveWords
{
    /// <summary>Why a migration failed, without a full stop.</summary>
    public static string Failure(CampaignWork work) => (work.End!.Detail ?? "The migration failed, and it is not known why").TrimEnd('.');

    /// <summary>Whether the migration of a guest back to its node has failed.</summary>
    public static bool DidNotComeHome(GuestMove move, NodeName home) => move.Failure is not null && move.Barred?.Contains(home) is true;

    /// <summary>What is about to be done with the guests of a node.</summary>
    public static string BeforeDrain(NodeProgress progress)
    {
        var (node, moves) = (progress.Node, AsDrained(progress));
        var sentences = new List<string>();
        if (moves.Count(IsMoved) is > 0 and var moved)
        {
            sentences.Add($"Migrating {Wording.Count(moved, "guest")} away from {node}.");
        }

        if (moves.Count(move => move.Way is GuestWay.ShutDown) is > 0 and var stopped)
        {
            sentences.Add($"Shutting down {Wording.Count(stopped, "guest")} on {node}.");
        }

        sentences.AddRange(Staying(node, moves));
        return sentences is [] ? $"No guest runs on {node}." : string.Join(" ", sentences);
    }

    /// <summary>What has become of them.</summary>
    public static string AfterDrain(NodeProgress progress)
    {
        var (node, moves) = (progress.Node, AsDrained(progress));
        if (moves.Length is 0)
        {
            return $"No guest had to leave {node}.";
        }

        if (moves.All(IsMoved))
        {
            return $"All guests have left {node}.";
        }

        var sentences = new List<string>();
        if (moves.Count(IsMoved) is > 0 and var moved)
        {
            sentences.Add(moved is 1 ? $"1 guest has left {node}." : $"{moved} guests have left {node}.");
        }

        if (moves.Count(move => move.Way is GuestWay.ShutDown) is > 0 and var stopped)
        {
            sentences.Add(stopped is 1 ? "1 guest is shut down." : $"{stopped} guests are shut down.");
        }

        return string.Join(" ", sentences.Concat(Staying(node, moves)));
    }

    /// <summary>Where a guest is whose migration back to its node has failed, and why that failed.</summary>
    public static string AfterWayHome(GuestMove move, NodeName home, NodeName at) => at == home
        ? $"{Named(move)} is back on {home}, although its migration ended with an error: {move.Failure}."
        : $"{Named(move)} stays on {at}: {move.Failure}.";

    // The drain itself does nothing to a guest that the agent shuts down for the reboot.
    private static GuestMove[] AsDrained(NodeProgress node) =>
        [.. node.Guests!.Select(move => OwnReboots.Stops(node, move) ? move with { Way = GuestWay.Leave } : move)];

    private static IEnumerable<string> Staying(NodeName node, IReadOnlyList<GuestMove> moves)
    {
        var staying = moves.Where(move => move.Way is GuestWay.Leave).Select(Named).ToArray();
        if (staying is [var only])
        {
            yield return $"{only} stays on {node} and goes down with it.";
        }
        else if (staying is not [])
        {
            yield return $"{staying.Length} guests stay on {node} and go down with it.";
        }
    }

    private static bool IsMoved(GuestMove move) => move.Way is GuestWay.Ha or GuestWay.Migrate;

    private static string Named(GuestMove move) => $"{move.Vmid} {move.Name}";
}
