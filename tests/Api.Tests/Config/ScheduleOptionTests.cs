using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Ctl.Config;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Tests.Config;

/// <summary>Every option of a schedule survives export and apply. A new option fails here until it is in a row.</summary>
[NotQuick]
public sealed class ScheduleOptionTests(SharedServer shared)
{
    private static readonly (string Action, string Options)[] Samples =
    [
        ("patch-guests", """
            {"autoremove":true,"exclusions":["a"],"nightly":true,"protection":{"revert":false},"restart_services":false,
             "security_only":true,"start_stopped":true,"timeout_seconds":77,"wait_seconds":7}
            """),
        ("patch-guests", """{"packages":["a"],"ask_repositories":true}"""),
        ("patch-guests", """{"sources":["packages","compose"]}"""),
        ("patch-guests", """{"exploited_only":true}"""),
        ("check", """{"start_stopped":true}"""),
        ("reboot", """{"old_code":true,"reboot_server":true,"reason":"Weekly","timeout_seconds":777,"wait_seconds":7}"""),
        ("reboot", """{"old_code":true,"reboot_server":false}"""),
        ("campaign", """{"remove_old_kernels":false,"remove_bad_kernels":false}"""),
        ("campaign", """{"accept_newer_versions":true,"remove_bad_kernels":true}"""),
        ("campaign", """{"debian_security":true}"""),
        ("campaign", """
            {"accept_repository_problems":true,"accept_warnings":["POOL_NO_REDUNDANCY"],"approve_reboots":true,"canary":"pve1",
             "ceph_flags":false,"drain":"shutdown","exclusions":["a"],"guest_tag":"web","guests":"tagged","ha_pinned":"stop",
             "limits":{"gate_seconds":7},"nodes":["pve1"],"on_failure":"skip-node","reboot":"always","remove_old_kernels":true,
             "remove_snapshots":true,"restart_ceph":true,"restart_services":true,"security_only":true,"soak_seconds":7,
             "without_quorum":"patch-only"}
            """),
    ];

    public static TheoryData<string, string> Rows => new(Samples);

    [Fact]
    public void Each_option_has_a_sample()
    {
        // A schedule refuses by_hand and rehearsals, and stores source as sources.
        string[] neverStored = [.. ScheduledCall.OwnFields, "by_hand", "rehearse", "pause_ha", "source"];
        var options = Enum.GetValues<ScheduleAction>().SelectMany(action => ScheduledCall.ListOptions(action).Keys);
        var sampled = Samples.SelectMany(sample => JsonElement.Parse(sample.Options).EnumerateObject(), (_, option) => option.Name);

        Assert.Empty(options.Except(neverStored).Except(sampled));
    }

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task A_schedule_comes_back_from_its_export_with_all_options(string action, string options)
    {
        await using var cluster = await OwnCluster.Make(shared);
        var path = $"/api/schedules/{cluster.Name}";
        var spec =
            $$"""{"name":"OWN","action":"{{action}}","when":"Sunday 03:00","clusters":["OWN"],"enabled":false,"options":{{options}}}""";
        (await shared.Admin.PostLikeCurl("/api/schedules", cluster.Own(spec))).Is(201);
        var exported = JsonNode.Parse((await shared.Admin.Get("/api/config?version=4")).Is(200).Body)!["document"]!["schedules"]!;
        var entry = exported.AsArray().Single(schedule => $"{schedule!["name"]}" == cluster.Name)!;
        (await shared.Admin.Send("DELETE", path)).Is(204);

        await cluster.Apply(YamlExport.Of(new() { ["version"] = 4, ["schedules"] = new JsonArray(entry.DeepClone()) }));

        var restored = JsonNode.Parse((await shared.Admin.Get(path)).Is(200).Body)!["spec"]!["options"]!;
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(options), restored), restored.ToJsonString());
    }
}
