using NannyOrleans.Api.Dashboard.Pages.Operations;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Patches;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Diagnoses;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.Reboots;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.Dashboard;

/// <summary>Small decisions of pages.</summary>
public sealed class PresentationTests
{
    [Theory]
    [InlineData("2026-01-31T12:00", "Europe/Berlin", "2026-01-31T11:00:00Z", "2026-01-31T12:00")]
    [InlineData("2026-07-01T00:30:15", "America/New_York", "2026-07-01T04:30:15Z", "2026-07-01T00:30")]
    [InlineData("2026-03-29T02:30", "Europe/Berlin", "2026-03-29T01:30:00Z", "2026-03-29T03:30")] // the clock skips it
    [InlineData("", "UTC", null, null)]
    [InlineData("soon", "UTC", null, null)]
    public void A_time_in_a_field_is_by_the_clock_on_the_wall_and_one_in_an_address_is_in_utc(string local, string zone, string? utc, string? back)
    {
        var wall = TimeZoneInfo.FindSystemTimeZoneById(zone);
        Assert.Equal(utc, LocalTime.ToUtc(local, wall));
        Assert.Equal(back, LocalTime.FromUtc(utc, wall));
    }

    [Theory]
    [InlineData("succeeded", Mood.Good)]
    [InlineData("completed", Mood.Good)]
    [InlineData("timeout", Mood.Bad)]
    [InlineData("interrupted", Mood.Warning)]
    [InlineData("something-new", Mood.Unknown)] // never good because nobody knows it here
    public void A_status_is_meant_as_its_word_says(string status, Mood mood) => Assert.Equal(mood, OperationWords.MoodOf(status));

    [Fact]
    public void What_came_of_an_operation_is_unknown_until_it_is_known()
    {
        var done = OfImages(PatchMode.Apply) with { Status = OperationStatus.Succeeded };
        var nothing = new PatchFindings(PatchMode.Apply, [], [], [], [], [], false, [], null);
        var two = nothing with { Packages = [new("a", "1", "2", true, null), new("b", null, "2", false, null)] };
        var failed = done with { Status = OperationStatus.Failed, Findings = nothing };

        Assert.Null(TaskTexts.Summary(done));
        Assert.Equal("nothing to install", TaskTexts.Summary(done with { Findings = nothing }));
        Assert.Equal("2 packages, 1 for security", TaskTexts.Summary(done with { Findings = two }));
        Assert.Equal("It is locked.", TaskTexts.Summary(done with { Status = OperationStatus.Pending, WaitingFor = "It is locked." }));
        Assert.Equal("Is stopped", TaskTexts.Summary(failed with { Failure = new("container-not-running", "CT 100 is stopped.") }));
        Assert.Equal("No.", TaskTexts.Summary(failed with { Failure = new("no", "No.") }));
    }

    [Fact]
    public void Each_answer_about_a_task_has_the_same_words()
    {
        var undone = OfImages(PatchMode.Apply) with { Status = OperationStatus.Failed, Failure = new(JobCode.RolledBack, "Undone.") };
        var asPatch = PatchView.Of(undone, output: null);
        var asAny = OperationView.Of(undone, output: null);

        Assert.Equal(("Installation", "undone"), (asPatch.Title, asPatch.StatusText));
        Assert.Equal((asPatch.Title, asPatch.StatusText, asPatch.Summary), (asAny.Title, asAny.StatusText, asAny.Summary));
    }

    [Fact]
    public void An_update_whose_result_the_server_has_lost_does_not_blame_the_agent()
    {
        var update = OfImages(PatchMode.Apply) with { ExitCode = 0, Protection = new() { Method = ProtectionMethod.Snapshot } };

        Assert.Contains("too old", string.Concat(PatchView.Of(update, output: null).Warnings ?? []));
        Assert.Empty(PatchView.Of(update with { Failure = new("result-lost", "Lost.") }, output: null).Warnings ?? []);
    }

    [Fact] // Clients read any of the four as a TaskView, and the compiler does not compare them.
    public void Each_field_that_is_read_of_any_task_is_sent_for_some_kind()
    {
        Type[] answers = [typeof(PatchView), typeof(RebootView), typeof(DiagnosisView), typeof(OperationView)];
        var sent = answers.SelectMany(answer => answer.GetProperties()).Select(field => field.Name);
        var read = typeof(TaskView).GetProperties().Where(field => field.CanWrite).Select(field => field.Name);

        Assert.Empty(read.Except(sent));
    }

    [Fact]
    public void A_retry_has_the_same_options_without_the_holds_of_the_first_try()
    {
        var route = new PatchRoute(NodeName.Parse("pve1"), Some.Vmid(), "web", PlatformFamily.Debian);
        var first = new PatchOrder(PatchMode.Apply, ["nginx", "pve-kernel-*"], "admin") { Autoremove = true }
            .At(PatchStart.NewId(Some.Noon), Some.Cluster(), route, null!, Some.Noon).Operation;
        var retry = InstallChoice.Of(PatchView.Of(first with { Exceptions = [new("1", ["pve-kernel-*"], null)] }, output: null));
        Assert.Equal(["nginx"], retry.Exclusions);
        Assert.Equal(["autoremove"], retry.Switches);
    }

    [Fact]
    public void A_check_that_could_not_compare_an_image_is_not_up_to_date()
    {
        ApplicationSeen[] items = [new("compose:shop/db", ApplicationState.Current), new("compose:shop/web", ApplicationState.RateLimited)];
        var findings = new PatchFindings(PatchMode.DryRun, [], [], [], [], [], false, [], null) { Applications = items };
        var view = PatchView.Of(OfImages(PatchMode.DryRun) with { Status = OperationStatus.Succeeded, Findings = findings }, output: null);

        Assert.Equal(["compose:shop/web"], view.NotChecked);
        Assert.Equal("not all checked", view.Summary);
    }

    [Fact]
    public void The_check_after_an_installation_of_images_is_of_all_images()
    {
        var installed = PatchView.Of(OfImages(PatchMode.Apply) with { Only = ["compose:shop/web"] }, output: null);
        Assert.Equal(["compose:shop/web"], InstallChoice.Of(installed).Packages);
        Assert.True(InstallChoice.OfCheckAfter(installed) is { IsPlain: true, Source: ComposeImages.Name });
    }

    private static OperationRecord OfImages(PatchMode mode, params string[] exclusions)
    {
        var route = new PatchRoute(NodeName.Parse("pve1"), Some.Vmid(), "shop", PlatformFamily.Debian);
        var order = new PatchOrder(mode, exclusions, "admin") { Source = ComposeImages.Name };
        return order.At(PatchStart.NewId(Some.Noon), Some.Cluster(), route, null!, Some.Noon).Operation;
    }
}
