using System.Reflection;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.People;
using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Campaigns;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Verdicts;
using Spectre.Console;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary>How <c>nannyctl</c> reads the answers of older and newer servers, and writes requests for them.</summary>
public sealed class CtlAnswerTests
{
    [Fact]
    public void What_an_older_server_does_not_send_is_no_first_member_no_zero_and_no_null()
    {
        var patch = Read<PatchView>("""{"operation_id":"1","mode":"apply","status":"succeeded","rehearsal":{"seconds":3}}""");
        Assert.Equal(OperationStatus.Succeeded, patch.Value.Status);
        Assert.False(Enum.IsDefined(patch.Value.Work));
        Assert.False(Enum.IsDefined(patch.Value.Origin));
        Assert.Empty(patch.Value.Exclusions);
        Assert.Empty(patch.Value.Rehearsal!.NotTried);
        Assert.Null(patch.Value.Packages);
        Assert.Equal("packages", patch.Value.Source);
        Assert.Null(patch[task => task.OnHost]);
        Assert.False(patch.Document.ContainsKey("work"));
    }

    [Theory]
    [InlineData("""{"mode":"apply"}""", "install updates", null)]
    [InlineData("""{"mode":"dry-run"}""", "check for updates", null)]
    [InlineData("""{"mode":"dry-run","download":true}""", "download", null)]
    [InlineData("""{"mode":"dry-run","rehearse":true,"source":"release"}""", "rehearsal of a release upgrade", null)]
    [InlineData("""{"mode":"apply","source":"release","release":{"to":"13"}}""", "release upgrade to Debian 13", null)]
    [InlineData("""{"kind":"patch","mode":null,"services_only":true}""", "restart services", null)]
    [InlineData("""{"kind":"reboot"}""", "restart", null)]
    [InlineData("""{"mode":"apply","work":"install","title":"Installation"}""", "install updates", "Installation")]
    [InlineData("""{"mode":"apply","work":"firmware","title":"Firmware update"}""", "firmware", "Firmware update")]
    public void Csv_keeps_its_names_of_tasks_and_a_table_has_the_title_of_the_server(string task, string inCsv, string? title)
    {
        var column = TaskCommands.Columns.Single(column => column.Name is "task");
        Assert.Equal(inCsv, Listing.Plain(column.Value(Read<TaskView>(task))));
        Assert.Equal(title ?? inCsv, column.Words!(Read<TaskView>(task)));
    }

    [Theory]
    [InlineData("""{"status":"succeeded"}""", "succeeded")]
    [InlineData("""{"status":"failed","failure":{"code":"rolled-back","message":"Undone."}}""", "undone")]
    [InlineData("""{"status":"succeeded","source":"release","release":{"obstacles":[{"blocks":true}]}}""", "blocked")]
    [InlineData("""
        {"status":"succeeded","rehearsal":{"not_tried":[{"name":"web","problem":"it works in the original, but not on the copy"}]}}
        """, "partly tried")]
    public void The_status_of_an_older_servers_task_is_no_better_than_it_is(string task, string words) =>
        Assert.Equal(words, new TaskSeen(Read<TaskView>(task)).StatusText);

    [Fact]
    public void A_word_of_a_newer_server_equals_no_member_and_is_shown_as_it_came()
    {
        var campaign = Read<CampaignView>("""
            {"id":"r-7","cluster":"k42","status":"parked","nodes":[{"node":"pve1","step":"firmware"}],"order":{"plans":{"a b":"p-1"}}}
            """);
        Assert.False(Enum.IsDefined(campaign.Value.Status));
        Assert.Equal(("r-7", "k42"), (campaign.Value.Id.Value, campaign.Value.Cluster.Value));
        Assert.Equal("parked", CampaignWords.StatusOf(campaign));
        Assert.Equal("firmware", CampaignWords.StepOf(campaign.Each(view => view.Nodes)[0]));
        Assert.Equal("unknown", ApiJson.WordOf(campaign.Value.Status));
    }

    [Fact]
    public void A_machine_of_a_newer_server_is_not_fine_and_json_has_all_its_members()
    {
        var machine = Read<AgentRow>("""
            {"id":"1","proxmox_role":"appliance","hostname":"nas","verdict":"critical","rack":7,"facets":{
             "packages":{"state":"fine"},"restart":{"state":"fine"},"release":{"state":"critical","summary":"withdrawn"},
             "firmware":{"state":"urgent","summary":"old firmware"}}}
            """);
        Assert.NotEqual(FacetState.Fine, machine.Value.Facets!.Verdict);
        Assert.Contains("critical: withdrawn; old firmware", Written(OutputForm.Table, machine));
        Assert.EndsWith("\r\nnas,machine,,,,,,,,critical,withdrawn; old firmware,\r\n", Written(OutputForm.Csv, machine).Replace("\"", ""));
        Assert.Contains("\"rack\": 7", Written(OutputForm.Json, machine));
        Assert.DoesNotContain("problems", Written(OutputForm.Json, machine));
    }

    [Fact]
    public void A_value_of_another_kind_is_a_failure_with_a_message() =>
        Assert.Contains("$.status", Assert.Throws<CtlFailure>(() => Read<PatchView>("""{"status":7}""").Value).Message);

    [Fact]
    public void A_request_has_only_what_was_given()
    {
        var install = Body.Of(Ctl.Tasks.PatchOptions.OfPlans(new Dictionary<string, string> { ["web"] = "1,2" }));
        Assert.Equal(["agent_ids", "mode", "plans"], install.Document.Select(field => field.Key).Order(StringComparer.Ordinal));
        Assert.Equal("""{"disabled":false}""", Body.Of(new PersonRequest { Disabled = false }).Document.ToJsonString());
    }

    [Fact]
    public void A_column_can_name_only_a_field_of_the_document()
    {
        Assert.Throws<ArgumentException>(() => new Column<AgentRow>("tags", row => row.Tags.Count));
        Assert.Throws<ArgumentException>(() => new Column<AgentRow>("verdict", row => row.Facets!.Verdict));

        var lists = typeof(CommandLine).Assembly.GetTypes()
            .SelectMany(type => type.GetProperties(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(property => property.PropertyType.IsAssignableTo(typeof(Column[]))).ToArray();
        Assert.True(lists.Length > 30);
        Assert.All(lists, list => Assert.NotEmpty((Column[])list.GetValue(null)!));
    }

    private static Answer<T> Read<T>(string json)
        where T : class => Ctl.Answer.Parse<T>(json);

    private static string Written(OutputForm form, Answer<AgentRow> machine)
    {
        using var output = new StringWriter();
        var console = AnsiConsole.Create(new() { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(output) });
        console.Profile.Width = 10_000;
        new Listing(console, form, null).Write(MachineCommands.Columns, [machine], null);
        return output.ToString();
    }
}
