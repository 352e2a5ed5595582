using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;

namespace NannyOrleans.Domain.Sources;

/// <summary>
/// A kind of updates that machines can lack. Its script prints <see cref="PatchFindings"/>, and so its updates get schedules, groups,
/// holds, protection, compliance and alerts like all others.
/// </summary>
public interface IUpdateSource
{
    /// <summary>Its name in the API. The names of its items begin with it: see <see cref="SourceName.IsPrefixOf"/>.</summary>
    string Name { get; }

    /// <summary>True when the server checks it without being asked.</summary>
    bool IsCheckedDaily { get; }

    /// <summary>True when its script knows <c>NANNY_STAGE</c>, so that a protected update downloads before its snapshot.</summary>
    bool HasStages => SourceName.IsOfImages(Name);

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
}
