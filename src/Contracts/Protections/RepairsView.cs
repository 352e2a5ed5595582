using System.Text.Json.Serialization;

namespace NannyOrleans.Contracts.Protections;

/// <summary>How a machine is repaired after a bad update.</summary>
/// <param name="Steps">The steps, in the order in which they are tried.</param>
/// <param name="Updates">The updates that can be reverted now, newest first.</param>
public sealed record RepairsView(IReadOnlyList<RepairStepView> Steps, IReadOnlyList<RevertibleUpdateView> Updates)
{
    /// <summary>Whether its applications are updated live or in isolation, and why; null for a node.</summary>
    public IsolationView? Isolation { get; init; }
}

/// <summary>The kind of update that a guest's applications get.</summary>
/// <param name="Isolated">True when the guest is cut off from its clients meanwhile, as far as that is known beforehand.</param>
/// <param name="Text">The same as a sentence, with the reason.</param>
public sealed record IsolationView(bool Isolated, string Text);

/// <summary>One way to repair a machine.</summary>
/// <param name="Step"><c>restart</c>, <c>revert</c> or <c>rollback</c>.</param>
/// <param name="Availability"><c>automatic</c>, <c>manual</c> or <c>none</c>.</param>
/// <param name="Text">What it does for this machine, or why it is not available.</param>
public sealed record RepairStepView(string Step, string Availability, string Text);

/// <summary>An update whose previous versions the machine has saved.</summary>
/// <param name="Update">The ID of its task.</param>
/// <param name="At">When it ended.</param>
/// <param name="Until">When the saved versions expire; null while the machine is failing its health checks and keeps them.</param>
/// <param name="Packages">Its packages that can be reverted.</param>
public sealed record RevertibleUpdateView(
    string Update, DateTimeOffset At, DateTimeOffset? Until, IReadOnlyList<RevertiblePackageView> Packages);

/// <summary>A package that can be reverted.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Installed">The version that the update has installed.</param>
/// <param name="Previous">The version that it would get back; empty when its installation has failed and that is not known.</param>
public sealed record RevertiblePackageView(string Name, string Installed, string Previous)
{
    /// <summary>On a node: why it is only reverted when it is named and forced. Absent for any other package.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Risk { get; init; }
}
