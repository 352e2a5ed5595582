using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Settings;

/// <summary>The machines that a setting is for, whatever their state: one that is stopped or frozen today is reached tomorrow.</summary>
/// <param name="Includes">Tests a machine. It does not ask for the member's groups, which a change may alter.</param>
/// <param name="Breadth">How far it goes without a choice.</param>
public sealed record MachineSelection(Func<FleetMember, bool> Includes, Breadth Breadth = Breadth.Chosen)
{
    /// <summary>No machine.</summary>
    public static MachineSelection None { get; } = new(_ => false);

    /// <summary>What it is made of. Two with the same text are equal without a look at the fleet; null where that is not known.</summary>
    public string? Definition { get; init; }

    /// <summary>The members of a group; none without it.</summary>
    public static MachineSelection Of(Group? group) => group is null ? None : new(Matching(group.Members));

    /// <summary>The machines of a schedule. Those of a rolling update are its hosts, and the guests that it updates first.</summary>
    public static MachineSelection Of(Schedule schedule, GroupRules rules)
    {
        var within = Within(schedule.Clusters, schedule.Groups, rules);
        var matches = schedule.Filter is null ? _ => true : Matching(schedule.Filter);
        var breadth = schedule is { Filter: null, Campaign: null or { Nodes: null } } ? within.Breadth : Breadth.Chosen;
        var definition = $"{within.Definition}\n{schedule.Action}\n{schedule.Filter}";
        if (schedule.Campaign is not { } order)
        {
            return new(member => RunTargets.CanBeMeant(schedule.Action, member) && IsChosen(member), breadth) { Definition = definition };
        }

        definition += $"\n{string.Join(',', order.Nodes ?? [])}\n{order.Guests}\n{order.GuestTag}";
        return new(member => IsInCampaign(member, order), breadth) { Definition = definition };

        bool IsChosen(FleetMember member) => within.Includes(member) && matches(member);

        bool IsInCampaign(FleetMember member, CampaignOrder campaign)
        {
            if (member.Guest is not { } guest)
            {
                return member.Target.IsHost && campaign.Nodes?.Contains(member.Target.Node.Name) is not false && IsChosen(member);
            }

            var host = guest with { Guest = null };
            return GuestPatches.IsMeant(campaign, guest.Guest!)
                && AgentRow.Of(host) is { } row
                && IsInCampaign(new(host, [row], []), campaign);
        }
    }

    /// <summary>The machines of a freeze. One that names schedules is not for all of them, but they are not counted out.</summary>
    public static MachineSelection Of(Freeze freeze, GroupRules rules)
    {
        var within = Within(freeze.Clusters, freeze.Groups, rules);
        return freeze.Schedules is [] ? within : within with { Breadth = Breadth.Chosen };
    }

    /// <summary>The machines whose alerts a rule or mute selects. A mute of one alert is for no machine as a whole.</summary>
    public static MachineSelection Of(AlertSelector selector, GroupRules rules)
    {
        if (selector is Mute { Key: not null })
        {
            return None;
        }

        return Within([.. (selector.Clusters ?? []).Select(id => ClusterId.Parse(id))], selector.Groups ?? [], rules);
    }

    /// <summary>The machines for which the guest settings give a permission.</summary>
    public static MachineSelection Of(GuestRules? rules, Func<GuestAccess, bool> isGiven)
    {
        var usual = new GuestSettings().Access();
        var known = rules ?? new(new Dictionary<string, GuestSettings>(), []);
        return new(member => !member.Target.IsHost && isGiven(AccessOf(member)));

        GuestAccess AccessOf(FleetMember member) =>
            GuestScopes.AccessOf(known.Scopes, member.Target, known.GroupsOf(member.Target, member.Around)) ?? usual;
    }

    /// <summary>Compares it with what it replaces; null when it reaches no further.</summary>
    public Widening? Beyond(MachineSelection before, IReadOnlyList<FleetMember> fleet)
    {
        var old = fleet.Select(before.Includes).ToArray();
        var now = fleet.Select(Includes).ToArray();
        var added = old.Zip(now).Count(pair => !pair.First && pair.Second);
        if (added is 0 && Breadth <= before.Breadth)
        {
            return null;
        }

        return new(old.Count(isIn => isIn), now.Count(isIn => isIn), added, Breadth);
    }

    private static MachineSelection Within(IReadOnlyList<ClusterId> clusters, IReadOnlyList<string> groups, GroupRules rules)
    {
        var definition = $"{string.Join(',', clusters)}\n{string.Join('\t', groups.Select(name => rules.Find(name)?.Members))}";
        if (groups is [])
        {
            return new(member => member.IsIn(clusters), clusters is [] ? Breadth.All : Breadth.Clusters) { Definition = definition };
        }

        var members = groups.Select(name => Of(rules.Find(name))).ToArray();
        return new(member => member.IsIn(clusters) && members.Any(group => group.Includes(member))) { Definition = definition };
    }

    // A filter that does not parse selects nothing.
    private static Func<FleetMember, bool> Matching(string filter)
    {
        var test = AgentFilter.ParseStored(filter).Test;
        return member => test is not null && member.Rows.Any(test);
    }
}

/// <summary>How far a setting goes, from the narrowest on.</summary>
public enum Breadth
{
    /// <summary>To the machines that were chosen.</summary>
    Chosen,

    /// <summary>To all of some clusters.</summary>
    Clusters,

    /// <summary>To all.</summary>
    All,
}

/// <summary>A change by which a setting reaches machines that it did not reach, or would reach those that come later.</summary>
/// <param name="Before">The number of its machines before.</param>
/// <param name="After">Their number afterwards.</param>
/// <param name="Added">How many of these it did not reach before.</param>
/// <param name="Breadth">How far it goes afterwards.</param>
public sealed record Widening(int Before, int After, int Added, Breadth Breadth)
{
    /// <summary>Such as "1 machine".</summary>
    public string BeforeInWords() => Wording.Count(Before, "machine");

    /// <summary>Such as "5 machines (all)".</summary>
    public string AfterInWords()
    {
        var count = Wording.Count(After, "machine");
        return Breadth switch
        {
            Breadth.All => $"{count} (all)",
            Breadth.Clusters => $"{count} (all in its clusters)",
            _ when Added != After - Before => $"{count} ({Added} new)",
            _ => count,
        };
    }

    /// <summary>A sentence about a setting, such as "Schedule weekly".</summary>
    public string InWords(string setting) => $"{setting} reaches more machines: {BeforeInWords()} -> {AfterInWords()}.";
}
