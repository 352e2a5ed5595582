using System.CommandLine;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Protections;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl group</c>.</summary>
internal static class GroupCommands
{
    private static Column<GroupView>[] Columns =>
    [
        new("name", row => row.Name),
        new("members", row => row.Members),
        new("names", row => row.Names) { Rank = 1 },
        new("max_unavailable", row => row.Spec.MaxUnavailable) { Title = "at once" },
        new("after", row => row.Spec.After),
        new("stop_after_failures", row => row.Spec.StopAfterFailures) { Rank = 2 },
        new("held_packages", row => row.Spec.HeldPackages) { Rank = 2 },
        new("filter", row => row.Filter) { Rank = 3 },
    ];

    public static Command Build()
    {
        var groups = new NamedThings("group");
        var fields = new BodyOptions();
        fields.List("--tag", "Machines with this tag are members; may be repeated.", "TAG", nameof(GroupSpec.Tags));
        fields.List("--pool", "Guests of this Proxmox VE pool are members; may be repeated.", "POOL", nameof(GroupSpec.Pools));
        fields.List("--machine", "The machine of this name is a member; may be repeated.", "NAME", nameof(GroupSpec.Names));
        fields.Text("--filter", "Machines that this filter selects are members, such as \"name~'db'\".",
            "FILTER", nameof(GroupSpec.Filter));
        fields.List("--hold", "A package or pattern that no update touches; may be repeated.", "PACKAGE", nameof(GroupSpec.HeldPackages));
        fields.Number("--max-unavailable", "The most members that are being updated or down at once.",
            "N", nameof(GroupSpec.MaxUnavailable));
        fields.List("--after", "A group that goes first; may be repeated.", "GROUP", nameof(GroupSpec.After));
        fields.Number("--stop-after-failures", "The failures that stop this group and those after it.",
            "N", nameof(GroupSpec.StopAfterFailures));
        fields.Flag("--restart-services", "Each update of a member restarts the services that use outdated libraries.",
            true, nameof(GroupSpec.RestartServices));
        var list = groups.List(call => groups.Write(call, Columns));
        var set = groups.Set(fields, async (call, name, path, spec, _) =>
        {
            var saved = await call.Put<GroupView>(path, spec);
            GapLines.Print($"{name} is saved. Members: {saved.Value.Members}.", saved.Each(view => view.Unprotected));
            return null;
        });
        return CommandLine.Group(
            "group", "Groups: order, limits and held packages for machines that belong together.", list, set, groups.Delete());
    }
}
