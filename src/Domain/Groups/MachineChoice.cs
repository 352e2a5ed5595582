using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Domain.Groups;

/// <summary>
/// Machines as a person chooses them: any of the tags, pools or names makes a match. What counts is always the filter that is made of it,
/// so that a release which does not know the choice selects the same machines.
/// </summary>
/// <param name="Tags">Tags, Proxmox VE's or a person's.</param>
/// <param name="Pools">Proxmox VE's resource pools.</param>
/// <param name="Names">Names of machines.</param>
public sealed record MachineChoice(IReadOnlyList<string> Tags, IReadOnlyList<string> Pools, IReadOnlyList<string> Names)
{
    /// <summary>Joins a choice and a filter that must both match.</summary>
    public const string And = "&&";

    /// <summary>Joins a choice and a filter of which one must match.</summary>
    public const string Or = "||";

    /// <summary>The choice of these lists; null when all are empty.</summary>
    public static MachineChoice? Of(IReadOnlyList<string> tags, IReadOnlyList<string> pools, IReadOnlyList<string> names)
    {
        if (tags.Count + pools.Count + names.Count is 0)
        {
            return null;
        }

        return new(tags, pools, names);
    }

    /// <summary>Makes one filter of a choice and a typed filter; null without both.</summary>
    public static string? Join(MachineChoice? choice, string joiner, string? typed)
    {
        if (choice is null)
        {
            return typed;
        }

        if (typed is null)
        {
            return choice.AsFilter();
        }

        return $"({choice.AsFilter()}){joiner}({typed})";
    }

    /// <summary>
    /// Takes apart what <see cref="Join"/> has made. A filter that was rewritten since, as for a replaced machine, is given whole.
    /// </summary>
    public static (MachineChoice? Choice, string? Typed) Split(MachineChoice? choice, string joiner, string? joined)
    {
        if (choice is null || joined is null)
        {
            return (null, joined);
        }

        if (joined == choice.AsFilter())
        {
            return (choice, null);
        }

        var start = $"({choice.AsFilter()}){joiner}(";
        if (joined.StartsWith(start, StringComparison.Ordinal) && joined.EndsWith(')'))
        {
            var typed = joined[start.Length..^1];
            if (AgentFilter.ParseStored(typed).Test is not null)
            {
                return (choice, typed);
            }
        }

        return (null, joined);
    }

    private string AsFilter()
    {
        var byTag = Tags.Select(tag => $"tags=={AgentFilter.Quote(tag)}");
        var byPool = Pools.Select(pool => $"pool=={AgentFilter.Quote(pool)}");
        var byName = Names.Select(name => $"name=={AgentFilter.Quote(name)}");
        return string.Join(Or, byTag.Concat(byPool).Concat(byName));
    }
}
