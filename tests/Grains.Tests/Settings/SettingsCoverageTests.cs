using System.Reflection;
using System.Text.Json;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Tests.Settings;

/// <summary>Whoever adds a setting has to say here whether it moves with a machine, and to make it move if it does.</summary>
public sealed class SettingsCoverageTests
{
    // What MachineSettings and Annotation.Join move and drop. MachineSettingsTests shows each of them at work.
    private static readonly string[] Moved =
    [
        "AlertSettings.Mutes", "AlertSettings.Rules", "AlertSettings.Targets", "GroupsState.Groups", "GroupsState.Protections",
        "GuestNote.Annotation", "Member.Annotation", "PackageExceptionsState.Exceptions", "ScheduleBook.Freezes", "ScheduleBook.Schedules",
        "GroupsState.GuestSettings", "AdvisoryBook.Accepted",
    ];

    // No person sets these for one machine.
    private static readonly string[] NotOfAMachine =
    [
        "AlertSettings.Limits", "AlertSettings.RemovedTargets", "ClusterState.Forgotten", "ClusterState.Guests", "ClusterState.MembershipKey",
        "ClusterState.Name", "ClusterState.Nodes", "GuestNote.AwaitsSuccessor", "GuestNote.OtherSources", "GuestNote.Patches",
        "GuestNote.ReplacedBy", "GuestNote.Vmid", "Member.Agent", "Member.Hostname", "Member.Node", "ScheduleBook.PausedBy",
        "ScheduleBook.PausedAt", "ScheduleBook.Revision", "ScheduleBook.Subscriptions", "ScheduleBook.Answers",
        "ClusterState.Disputed", "ClusterState.Identities", "ClusterState.Displaced",
        "AdvisoryBook.Revision", "AdvisoryBook.Download", "AdvisoryBook.Feeds", "AdvisoryBook.Downloads", "AdvisoryBook.Lost",
        "AdvisoryBook.HasPlan", "AdvisoryBook.Asked",
    ];

    // Stored states of work and of what was seen, and scripts, which are for systems.
    private static readonly string[] WithoutSettings =
    [
        "AgentUpgrades", "BatchState", "CampaignState", "CustomScriptsState", "Delivery", "FleetState", "GroupLine", "GuestState",
        "HeldOperations", "NodeInventory", "NodeState", "ScheduleState", "ScriptContentState", "UnfinishedBatchesState",
        "ForgeBook", "KnownManifests", "KnownRollbacks", "RestoreState", "ServerMembers",
    ];

    [Fact]
    public void Each_stored_member_is_moved_with_its_machine_or_is_known_to_be_no_setting_of_one()
    {
        var states =
            from type in typeof(IFleetGrain).Assembly.GetTypes()
            from constructor in type.GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
            from parameter in constructor.GetParameters()
            where parameter.GetCustomAttribute<PersistentStateAttribute>() is not null
            select parameter.ParameterType.GenericTypeArguments[0];
        var members = states.Where(state => !WithoutSettings.Contains(state.Name)).Concat([typeof(GuestNote), typeof(Member)])
            .SelectMany(StoredMembers, (state, member) => $"{state.Name}.{member.Name}").ToArray();

        Assert.Empty(members.Except(Moved).Except(NotOfAMachine));
        Assert.Empty(Moved.Except(members));
    }

    [Fact]
    public void All_that_can_be_said_of_a_guest_goes_to_its_successor()
    {
        var said = new Annotation
        {
            PlatformFamily = PlatformFamily.Alpine,
            Tags = ["db"],
            Notes = "Ask first.",
            Agent = AgentId.Parse("01M83HYC366EDV4QB830883JAT"),
            AgentlessVm = true,
            PaidSupportUntil = new(2030, 4, 30),
            PaidSupportFor = "Ubuntu 20.04",
            UpdateImage = true,
            Policy = UpdatePolicy.Ignored,
        };

        var inherited = Annotation.Join(null, said);

        Assert.All(StoredMembers(typeof(Annotation)), member => Assert.NotNull(member.GetValue(inherited)));
        Assert.Equal(JsonSerializer.Serialize(inherited), JsonSerializer.Serialize(Annotation.Join(inherited, said)));
    }

    private static IEnumerable<PropertyInfo> StoredMembers(Type type) => type.GetProperties().Where(property => property.CanWrite);
}
