using System.Text.Json;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Operations;

public sealed class ReportedListTests
{
    private const string Text = "p\topenssl\t\"3.0\"\n";
    private const string Before = """{"mode":"dry-run","warnings":["größer"],"system":{"installed":{"id":"x"}}, "installed" : """;
    private const string After = """ ,"packages":[],"kept_back":[],"held":[],"removed":[],"failed":[]}""" + "\n";

    private static readonly string ListId = ReportedList.IdOf(Text);

    [Fact]
    public void The_text_is_taken_out_and_the_rest_of_the_document_stays_as_it_was()
    {
        var list = Reported(JsonSerializer.Serialize(new { id = ListId, text = Text }))!;

        Assert.Equal((ListId, Text), (list.Id, list.Text));
        Assert.Equal($$"""{{Before}}{"id":"{{ListId}}"}{{After}}""", list.AsStored());
        Assert.Equal(ListId, PatchFindings.Read(list.AsStored())!.InstalledList);
    }

    [Theory]
    [InlineData("""{"id":"ID","text":"another text"}""")]
    [InlineData("""{"id":"ID","text":null}""")]
    [InlineData("""{"id":"ID","text":"\ud800"}""")]
    [InlineData("""{"id":"../x"}""")]
    [InlineData("""{"id":7}""")]
    [InlineData("""{"id":"ID"},"installed":{"id":"ID"}""")]
    public void A_damaged_list_has_no_id_and_its_run_still_counts(string member)
    {
        var list = Reported(member.Replace("ID", ListId, StringComparison.Ordinal))!;

        Assert.Null(list.Id);
        var found = PatchFindings.Read(list.AsLost())!;
        Assert.Equal((null, true), (found.InstalledList, found.IsListLost));
        Assert.Contains("damaged", found.Warnings[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""["nginx"]""")]
    [InlineData("3")]
    [InlineData("null")]
    [InlineData("""{"nginx":"1.24"}""")]
    public void A_custom_script_may_mean_something_else_by_the_name(string member)
    {
        Assert.Null(Reported(member));
        Assert.True(PatchFindings.Read(Before + member + After) is { InstalledList: null, IsListLost: false });
    }

    [Theory]
    [InlineData("""{"id":"ID","text":"never stored"}""")]
    [InlineData("""{"\ud800\ud800":1}""")]
    public void A_list_that_no_node_has_taken_out_is_not_named(string member)
    {
        var found = PatchFindings.Read(Before + member.Replace("ID", ListId, StringComparison.Ordinal) + After);

        Assert.NotNull(found);
        Assert.Null(found.InstalledList);
    }

    [Fact]
    public void Only_the_end_of_a_job_of_packages_with_a_whole_document_has_a_list()
    {
        var job = (PatchJob)Entry(1).Job;
        var end = new JobReport(job.Id, JobOutcome.Succeeded, null) { StandardOutput = $$"""{{Before}}{"id":"{{ListId}}"}{{After}}""" };

        Assert.NotNull(ReportedList.Of(job, end));
        Assert.Null(ReportedList.Of(job with { Source = "compose" }, end));
        Assert.Null(ReportedList.Of(job, end with { Outcome = JobOutcome.Running }));
        Assert.Null(ReportedList.Of(job, end with { StandardOutput = end.StandardOutput[..^10] }));
    }

    [Fact]
    public void Live_output_knows_the_beginning_of_a_list_and_what_follows_a_gap()
    {
        var live = new LiveOutput();
        var plain = new JobOutput(Id(1), OutputChannel.StandardOutput, 0, 2, "{}");

        Assert.False(live.MayBeOfList(plain));
        Assert.True(live.MayBeOfList(plain with { Text = Before }));
        Assert.True(live.MayBeOfList(plain with { Offset = 20_000 }));
        Assert.False(live.MayBeOfList(plain with { Channel = OutputChannel.StandardError, Offset = 20_000, Text = Before }));
    }

    private static ReportedList? Reported(string member) =>
        ReportedList.Of(Entry(1).Job, new(Id(1), JobOutcome.Succeeded, null) { StandardOutput = Before + member + After });
}
