using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Sources;

namespace NannyOrleans.AppSource;

/// <summary>A source whose script runs in stages. A test adds that script as <c>staged-update.sh</c>.</summary>
public sealed class Staged : ApplicationSource, IUpdateSource
{
    /// <inheritdoc/>
    public override string Name => "staged";

    /// <inheritdoc/>
    public bool HasStages => true;

    /// <inheritdoc/>
    public override bool CanPin(PatchRoute route) => false;
}
