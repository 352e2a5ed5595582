using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Contracts.Patches;

/// <summary>What an operation has printed so far.</summary>
/// <param name="OperationId">The operation.</param>
/// <param name="Status">How far it is.</param>
/// <param name="Stdout">Standard output, as far as it is still here.</param>
/// <param name="Stderr">Standard error, as far as it is still here.</param>
/// <param name="StdoutOffset">Bytes of standard output before what is shown.</param>
/// <param name="StderrOffset">Bytes of standard error before what is shown.</param>
/// <param name="Next">The offset to go on from.</param>
public sealed record OutputView(
    string OperationId, OperationStatus Status, string Stdout, string Stderr, long StdoutOffset, long StderrOffset, string Next);

/// <summary>An event <c>output</c> of the stream that follows an operation.</summary>
/// <param name="Channel">Where it was printed.</param>
/// <param name="Offset">Its place in that channel.</param>
/// <param name="Text">What was printed.</param>
public sealed record OutputEvent(OutputChannel Channel, long Offset, string Text);
