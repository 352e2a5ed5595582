using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

/// <summary>Which file replaces a feed, which date its data has, and when it is downloaded.</summary>
public sealed class FeedBookTests
{
    private const string Main = "alpine-9.1-main";
    private const string Community = "alpine-9.1-community";

    private static readonly DateTimeOffset Now = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly AdvisoryBook On = new() { Download = true };

    [Theory]
    [InlineData(50, 0, false, null)]
    [InlineData(49, 0, false, "advisories-shrunk")]
    [InlineData(49, 0, true, null)]
    [InlineData(100, 3, false, "advisories-older")]
    [InlineData(100, 3, true, null)]
    public void A_much_smaller_or_older_file_needs_force(int entries, int age, bool force, string? code)
    {
        var book = With(On, Imported("debian", "first", age: 2));
        var file = Imported("debian", "second", age);
        var judged = FeedFiles.Judge(book, file with { Entries = entries, Arrival = file.Arrival with { Force = force } }, Now);
        Assert.Equal(code, judged.Refusal?.Code);
    }

    [Fact]
    public void A_feed_is_downloaded_while_a_machine_needs_it_or_a_person_asks_and_goes_before_it_turns_old()
    {
        string[] addressed = ["exploited", "debian", Main, Community, "ubuntu"];
        string Wanted(AdvisoryBook book, string[]? needed) => string.Join(' ', FeedDownloads.Wanted(book, addressed, needed).Skip(2));
        Feed ubuntu = new("ubuntu", "1", Now, [], 1) { Content = new("hash", Now, new("address", true, null, null)) };
        var released = On with { Feeds = [ubuntu], Downloads = [.. addressed.Select(name => new FeedDownload(name))] };

        Assert.Equal(["exploited", "debian"], FeedDownloads.Wanted(released, addressed, []));
        Assert.Equal($"{Main} {Community}", Wanted(released, [Community, Main, "alpine-3.1-main"]));
        Assert.Equal($"{Main} {Community} ubuntu", Wanted(released, needed: null));
        Assert.Equal("ubuntu", Wanted(On with { Asked = ["ubuntu"] }, []));
        Assert.Equal("ubuntu", Wanted(On with { Lost = ["ubuntu"] }, []));
        Assert.Equal("ubuntu", Wanted(With(On, Imported("ubuntu", "first", age: 1)), []));

        var late = Now.AddDays(6).AddHours(1);
        Assert.Empty(FeedDownloads.Expiring(released, addressed, [], Now.AddDays(6)));
        Assert.Equal(["ubuntu"], FeedDownloads.Expiring(released, addressed, [], late));
        Assert.Empty(FeedDownloads.Expiring(released, addressed, ["ubuntu"], late));
        Assert.Empty(FeedDownloads.Expiring(released, ["debian"], [], late));
    }

    [Theory]
    [InlineData("ubuntu", true)]
    [InlineData(Community, true)]
    [InlineData("alpine", false)]
    [InlineData("alpine-3.22.1-main", false)]
    [InlineData("alpine-edge-main", false)]
    public void Only_a_feed_can_be_asked_for(string name, bool isValid) => Assert.Equal(isValid, FeedName.IsValid(name));

    [Fact]
    public void An_interim_release_of_Ubuntu_loses_its_records_at_its_end_and_one_with_long_term_support_never()
    {
        Assert.DoesNotContain("25.10", ReleaseTable.EndedInterimsOfUbuntu(new(2026, 7, 1)));
        Assert.Contains("25.10", ReleaseTable.EndedInterimsOfUbuntu(new(2026, 7, 2)));
        Assert.DoesNotContain("20.04", ReleaseTable.EndedInterimsOfUbuntu(new(2040, 1, 1)));
    }

    [Fact]
    public void The_files_own_date_comes_first_then_a_persons_then_its_modification_time_and_none_is_in_the_future()
    {
        var file = Imported("debian", "first", age: 1);
        var stated = file with { Arrival = file.Arrival with { StatedAt = Now.AddDays(-2) } };
        Assert.Equal(1, AgeOf(With(On, file)));
        Assert.Equal(2, AgeOf(With(On, stated)));
        Assert.Equal(9, AgeOf(With(On, stated with { Name = "ubuntu", OwnDate = Now.AddDays(-9) })));
        Assert.Equal(9, AgeOf(With(On, file with { Name = "exploited", OwnDate = Now.AddDays(-9) })));
        Assert.Equal(2, AgeOf(With(On, stated with { Name = "exploited", OwnDate = Now.AddDays(-9) })));
        Assert.Equal(0, AgeOf(With(On, file with { OwnDate = Now.AddYears(1) })));
        Assert.Equal(0, AgeOf(With(On, Imported("debian", "first", age: -5))));
        Assert.Equal(0, AgeOf(With(On, file with { Arrival = new() })));
    }

    [Theory]
    [InlineData("debian", 10)]
    [InlineData(Main, 0)]
    public void A_copy_of_the_same_file_confirms_only_a_feed_that_seldom_changes(string name, int age)
    {
        var book = With(On, Imported(name, "same", age: 10));
        Assert.Equal(age, AgeOf(With(book, Imported(name, "same", age: 0))));
    }

    [Theory]
    [InlineData("debian", true, 10, 10)]
    [InlineData("debian", false, 10, 10)]
    [InlineData("ubuntu", false, 10, 10)]
    [InlineData("exploited", true, 100, 0)]
    [InlineData("exploited", false, 10, 0)]
    [InlineData("exploited", false, 100, 70)]
    [InlineData(Main, true, 100, 0)]
    [InlineData(Main, false, 100, 70)]
    [InlineData(Community, false, 100, 0)]
    public void A_file_that_does_not_change_turns_old_unless_that_is_usual_for_it(string name, bool isPublisher, int days, int age)
    {
        var first = Now.AddDays(-days);
        var file = new StoredFile(name, [], 100, null, "same", new() { Download = new("address", isPublisher, null, null) });
        var book = With(On, file, first);
        var notModified = FeedDownloads.End(book, new(name) { Unchanged = book.Feeds[0].Generation }, Now);
        Assert.Equal(age, AgeOf(notModified));
        Assert.Equal(age, AgeOf(With(book, file)));
    }

    [Fact]
    public void An_answer_about_a_file_that_was_replaced_meanwhile_confirms_nothing()
    {
        var file = new StoredFile(Main, [], 100, null, "same", new() { Download = new("address", true, null, null) });
        var book = With(On, file, Now.AddDays(-9));
        Assert.Equal(9, AgeOf(FeedDownloads.End(book, new(Main) { Unchanged = "another" }, Now)));
    }

    [Fact]
    public void A_download_that_ends_after_downloads_were_switched_off_is_not_taken()
    {
        var file = new StoredFile("debian", [], 100, null, "a", new() { Download = new("address", true, null, null) });
        Assert.Equal("downloads-off", FeedFiles.Judge(new(), file, Now).Refusal?.Code);
    }

    [Fact]
    public void A_download_is_due_daily_and_three_hours_after_a_failure_or_a_crash()
    {
        var begun = FeedDownloads.Begin(FeedDownloads.Want(On, ["debian"]), "debian", Now);
        Assert.Equal(3, HoursUntilDue(begun));
        Assert.Equal(3, HoursUntilDue(FeedDownloads.End(begun, new("debian") { Problem = "No." }, Now)));
        Assert.Equal(24, HoursUntilDue(FeedDownloads.End(begun, new("debian"), Now)));
        Assert.Equal(0, HoursUntilDue(FeedDownloads.End(begun, new("debian") { WasStopped = true }, Now)));
        Assert.Equal(0, HoursUntilDue(FeedDownloads.End(FeedDownloads.AllDue(begun), new("debian"), Now)));
        Assert.NotNull(FeedDownloads.Due(begun, Now.AddYears(-1)));
        Assert.Null(AdvisoryStatus.Of(begun, "debian", Now).Feeds[0].Problem);
        Assert.Contains("interrupted", AdvisoryStatus.Of(begun, null, Now).Feeds[0].Problem);

        static int HoursUntilDue(AdvisoryBook book) =>
            Enumerable.Range(0, 100).First(hours => FeedDownloads.Due(book, Now.AddHours(hours)) is not null);
    }

    [Fact]
    public void Old_and_missing_feeds_are_alerts_but_not_an_alpine_that_has_ended_or_has_no_file_yet()
    {
        var book = FeedDownloads.Want(On, ["debian", Main, "alpine-9.2-main"]);
        Assert.Empty(AdvisoryAlerts.Of(book, Now));
        book = FeedDownloads.End(book, new("alpine-9.2-main") { Problem = "404", IsNotFound = true }, Now);
        Assert.Equal(["Advisories are missing: alpine-9.2-main"], Alerts());

        book = With(With(book, Imported(Main, "a", age: 7)), Imported("alpine-3.17-main", "b", age: 400));
        Assert.Empty(Alerts());
        Assert.DoesNotContain(AdvisoryStatus.Of(book, null, Now).Feeds, feed => feed.Name is "alpine-9.2-main");

        book = FeedDownloads.Begin(With(book, Imported("ubuntu", "c", age: 8)), "debian", Now.AddHours(-3));
        Assert.Equal(["Advisories are older than a week: ubuntu", "Advisories are missing: debian"], Alerts());

        book = FeedDownloads.Want(On, []);
        Assert.Contains("no feed has an address", Assert.Single(Alerts()));

        string[] Alerts() => [.. AdvisoryAlerts.Of(book, Now).Select(alert => alert.Text)];
    }

    [Fact]
    public void A_lost_feed_keeps_advisories_on_until_it_is_there_again_or_removed()
    {
        var lost = FeedFiles.Lose(With(new(), Imported("debian", "a", age: 0)), "debian");
        Assert.True(lost is { IsOn: true, Feeds: [] });
        Assert.Single(AdvisoryAlerts.Of(lost, Now));
        Assert.Empty(With(lost, Imported("debian", "a", age: 0)).Lost);
        Assert.False(FeedFiles.Without(lost, "debian").IsOn);
    }

    [Fact]
    public void Alpine_releases_are_those_with_updates_and_those_that_may_be_newer_than_the_table()
    {
        Assert.Contains("3.21", ReleaseTable.AlpineReleases(new(2026, 11, 1)));
        Assert.DoesNotContain("3.21", ReleaseTable.AlpineReleases(new(2026, 11, 2)));
        Assert.Equal(4, ReleaseTable.AlpineReleases(ReleaseTable.AsOf.AddYears(10)).Count);
    }

    private static StoredFile Imported(string name, string hash, int age) =>
        new(name, [], 100, null, hash, new() { ModifiedAt = Now.AddDays(-age) });

    private static AdvisoryBook With(AdvisoryBook book, StoredFile file, DateTimeOffset? at = null) =>
        FeedFiles.With(book, FeedFiles.Judge(book, file with { Generation = $"{Guid.NewGuid()}" }, at ?? Now).Value!);

    private static double AgeOf(AdvisoryBook book) => (Now - book.Feeds[0].DataAt).TotalDays;
}
