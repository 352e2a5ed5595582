using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Sources;

/// <summary>
/// A kind of updates that machines can lack. Its script prints <see cref="PatchFindings"/>, and so its updates get schedules, groups,
/// holds, protection, compliance and alerts like all others.
/// </summary>
public interface IUpdateSource
{
    /// <summary>Its name in the API. The names of its items begin with it: see <see cref="SourceName.IsPrefixOf"/>.</summary>
    string Name { get; }

    /// <summary>Its words, and what it can do on any machine.</summary>
    UpdateSourceKind Kind => UpdateSourceKind.Of(Name);

    /// <summary>True when a machine has this source. Schedules and automatic checks leave the others out.</summary>
    bool IsOn(Target machine);

    /// <summary>Names the script that checks and installs on a machine; null when there is none for it.</summary>
    string? ScriptOf(PatchRoute route);

    /// <summary>True for a text that can be the name of one of its items.</summary>
    bool IsItem(string? name);

    /// <summary>True when a machine can be held to an older version than the newest, as a ring needs it.</summary>
    bool CanPin(PatchRoute route);

    /// <summary>Names what machines must have in common for a version that was tested on one to count for the other.</summary>
    string SystemOf(PatchRoute route);

    /// <summary>Adds to a check or installation what only this source needs. Holds, protection and permissions follow.</summary>
    OutboxEntry Prepare(OutboxEntry entry, Target machine) => entry;
}
