using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Patches;

/// <summary>Makes the answers with the output of a task.</summary>
internal static class OutputViews
{
    /// <summary>The view of a page that was read from a position on.</summary>
    public static OutputView Of(OutputPage page, OutputPosition from)
    {
        var next = page.Pieces.Aggregate(from, (position, piece) => position.After(piece));
        var (output, error) = (Of(OutputChannel.StandardOutput), Of(OutputChannel.StandardError));
        return new(page.Operation.Id.Value, page.Operation.Status, output.Text, error.Text, output.Offset, error.Offset, next.ToString());

        (string Text, long Offset) Of(OutputChannel channel)
        {
            var pieces = page.Pieces.Where(piece => piece.Channel == channel).ToArray();
            return (string.Concat(pieces.Select(piece => piece.Text)), pieces is [var first, ..] ? first.Offset : from.Of(channel));
        }
    }
}
