using System.CommandLine;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Protections;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl group</c>.</summary>
internal static class GroupCommands
{
    public static Command Build()
    {
        var groups = new NamedThings("group");
        var fields = new BodyOptions();
        fields.List("--tag", "Machines with this tag are members; may be repeated.", "TAG", "tags");
        fields.List("--pool", "Guests of this Proxmox VE pool are members; may be repeated.", "POOL", "pools");
        fields.List("--machine", "The machine of this name is a member; may be repeated.", "NAME", "names");
        fields.Text("--filter", "Machines that this filter selects are members, such as \"name~'db'\".", "FILTER", "filter");
        fields.List("--hold", "A package or pattern that no update touches; may be repeated.", "PACKAGE", "held_packages");
        fields.Number("--max-unavailable", "The most members that are being updated or down at once.", "N", "max_unavailable");
        fields.List("--after", "A group that goes first; may be repeated.", "GROUP", "after");
        fields.Number("--stop-after-failures", "The failures that stop this group and those after it.", "N", "stop_after_failures");
        fields.Flag("--restart-services", "Each update of a member restarts the services that run old code.", true, "restart_services");
        var list = groups.List(
            Column.Of("name"), Column.Of("members"), Column.Of("names", 1), Column.OfSpec("max_unavailable") with { Title = "at once" },
            Column.OfSpec("after"),
            Column.OfSpec("stop_after_failures") with { Rank = 2 }, Column.OfSpec("held_packages") with { Rank = 2 },
            Column.Of("filter", 3));
        var set = groups.Set(fields, async (call, name, path, spec, _) =>
        {
            var saved = await call.Put(path, spec);
            GapLines.Print($"{name} is saved. Members: {saved["members"]}.", saved);
            return null;
        });
        return CommandLine.Group(
            "group", "Groups: order, limits and held packages for machines that belong together.", list, set, groups.Delete());
    }
}
