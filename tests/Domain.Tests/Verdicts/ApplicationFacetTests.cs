using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Verdicts;

public sealed class ApplicationFacetTests
{
    private static readonly DateTimeOffset Noon = new(2026, 11, 23, 12, 0, 0, TimeSpan.Zero);
    private static readonly ApplicationSeen Db = new("compose:shop/db", ApplicationState.Current) { Installed = "1", Newest = "1" };
    private static readonly ApplicationSeen Web = new("compose:shop/web", ApplicationState.Newer) { Installed = "1", Newest = "2" };
    private static readonly ApplicationSeen Sso = Db with
    {
        Name = "compose:sso/server",
        Origin = "sso:2024.2.1",
        NewerTag = new("2026.8.1") { File = "/srv/sso/.env", Line = 3 },
    };

    private MachineUpdates known = new(null, null);
    private int minutes;

    [Theory]
    [InlineData(ApplicationState.Current, FacetState.Fine, "1 image is the newest build of its tag")]
    [InlineData(ApplicationState.Newer, FacetState.NeedsWork, "1 newer image")]
    [InlineData(ApplicationState.Pinned, FacetState.NotApplicable, "1 pinned")]
    [InlineData(ApplicationState.Managed, FacetState.NotApplicable, "1 managed elsewhere")]
    [InlineData(ApplicationState.BuiltLocally, FacetState.Unknown, "1 image not checked")]
    [InlineData(ApplicationState.Unauthorized, FacetState.Unknown, "1 image not checked")]
    [InlineData(ApplicationState.RateLimited, FacetState.Unknown, "1 image not checked")]
    [InlineData(ApplicationState.NoAnswer, FacetState.Unknown, "1 image not checked")]
    [InlineData(ApplicationState.Unknown, FacetState.Unknown, "1 image not checked")]
    public void Only_an_image_that_was_compared_is_fine(ApplicationState item, FacetState state, string summary)
    {
        Take(Sees("compose"), Check(Web with { State = item }));
        Assert.Equal((state, summary), (Judged().State, Judged().Summary));
    }

    [Fact]
    public void What_was_not_checked_lately_is_unknown_and_what_was_not_looked_for_is_no_blocker()
    {
        Assert.Equal(FacetState.Unknown, Judged().State);
        Take(Sees(null));
        Assert.Equal(FacetCode.NotLookedFor, Judged().Code);
        Take(Sees("compose"));
        Assert.Contains("never checked", Judged().Reason, StringComparison.Ordinal);
        Take(Check(Db));
        Assert.Equal((FacetState.Fine, FacetState.Unknown), (Judged().State, Judged(days: 3).State));
    }

    [Theory]
    [InlineData("compose:shop/web", "built by our CI", false, FacetState.Fine)]
    [InlineData("compose:shop/web", null, false, FacetState.Unknown)]
    [InlineData("*", "frozen", false, FacetState.Unknown)]
    [InlineData("compose:*", "undone", true, FacetState.Unknown)]
    public void A_persons_hold_with_a_reason_accepts_an_item(string name, string? reason, bool isOfRollback, FacetState state)
    {
        var sees = Sees("compose");
        var check = Check(Db, Web with { State = ApplicationState.BuiltLocally });
        Take(sees, check with { Exceptions = [new("hold", [name], reason) { IsOfRollback = isOfRollback }] });
        Assert.Equal(state, Judged().State);
        Assert.Contains(Web.Name, Judged().Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ApplicationState.Unauthorized, FacetState.Fine)]
    [InlineData(ApplicationState.RateLimited, FacetState.Unknown)]
    [InlineData(ApplicationState.NoAnswer, FacetState.Fine)]
    public void A_hold_accepts_an_unchecked_image_unless_it_is_rate_limited_or_known_to_be_old(ApplicationState state, FacetState expected)
    {
        Take(Sees("compose"), Held(Web with { State = state }));
        Assert.Equal(expected, Judged().State);

        Take(Held(Web with { State = ApplicationState.Newer, Newest = "2" }));
        Take(Held(Web with { State = state }));
        Assert.NotEqual(FacetState.Fine, Judged().State);

        OperationRecord Held(ApplicationSeen item) => Check(Db, item) with { Exceptions = [new("hold", [Web.Name], "a private image")] };
    }

    [Fact]
    public void An_acceptance_ends_with_its_hold_without_another_check()
    {
        var sees = Sees("compose");
        var check = Check(Db, Web with { State = ApplicationState.BuiltLocally });
        var hold = new ExceptionRecord
        {
            Id = ExceptionId.Parse(check.Id.Value),
            Target = ExceptionTarget.Of(check),
            AgentId = check.Target,
            PackageNames = [Web.Name],
            Reason = "built by our CI",
            ExpiresAt = Noon.AddDays(1),
            CreatedBy = "ann",
            CreatedAt = Noon,
        };
        var entry = PatchEntries.Merge(Some.Entry(1, PatchMode.DryRun) with { Operation = check }, [hold]).Value!;
        Take(sees, entry.Operation);
        Assert.Equal((FacetState.Fine, FacetState.Unknown), (Judged().State, Judged(days: 1).State));
    }

    [Fact]
    public void The_facet_is_the_same_with_and_without_a_groups_hold()
    {
        Take(Sees("compose"), Check(Web));
        var free = Judged();
        Take(Check(Web) with { Exceptions = [new("group:shops", ["compose:*"], "Held for group shops")] });
        Assert.Equal(free, Judged());
    }

    [Fact]
    public void The_hold_of_an_applications_rollback_says_who_releases_it()
    {
        var undone = Check(Web with { Name = "application:wiki" }) with { Source = CommandApplications.Name };
        Assert.Contains("only you can release", RollbackHolds.Of(undone, [undone], [], Noon)!.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_groups_hold_accepts_nothing()
    {
        var sees = Sees("compose");
        var check = Check(Db, Web with { State = ApplicationState.NoAnswer });
        Take(sees, check with { Exceptions = [new("group:shops", ["compose:*"], "Held for group shops")] });
        Assert.Equal(FacetState.Unknown, Judged().State);
    }

    [Fact]
    public void The_list_survives_an_installation_that_lists_a_part_and_is_in_doubt_after_a_rollback()
    {
        Take(Sees("compose"), Check(Db, Web));
        var installation = Check(Web) with { Mode = PatchMode.Apply };
        Take(installation with { Findings = installation.Findings! with { Applications = [] } });
        Assert.Equal("2 images are the newest builds of their tags", Judged().Summary);

        Take(Sees(null) with { Kind = OperationKind.Rollback, Mode = null, Findings = null });
        Assert.Equal((FacetState.Unknown, 2), (Judged().State, known.Of("compose")!.Applications!.Count));
    }

    [Fact]
    public void A_source_that_a_person_has_checked_is_there_and_one_whose_engine_was_removed_is_not()
    {
        Take(Sees(), Check(Web));
        Assert.True(MachineSources.Has(known, null, "compose"));
        Take(Sees("compose"), Check(Web), Sees());
        Assert.False(MachineSources.Has(known, null, "compose"));
        Assert.Null(MachineSources.Present(known, null));
    }

    [Fact]
    public void A_silent_registry_closes_no_exposure()
    {
        var first = UpdateLedger.TakeList(new([], []), Check(Web), Noon);
        var silent = UpdateLedger.TakeList(first, Check(Web with { State = ApplicationState.NoAnswer }), Noon.AddDays(1));
        Assert.Equal((Noon, null), (Assert.Single(silent.Pending).Since, Assert.Single(silent.Exposures).Until));
        var current = UpdateLedger.TakeList(silent, Check(Web with { State = ApplicationState.Current }), Noon.AddDays(2));
        Assert.NotNull(Assert.Single(current.Exposures).Until);
    }

    [Fact]
    public void A_stopped_container_counts_only_while_it_lacks_an_update()
    {
        var stopped = new ApplicationSeen(Web.Name, ApplicationState.Unknown) { LeftAlone = ApplicationSeen.ContainerStopped };
        Take(Sees("compose"), Check(Db, stopped));
        Assert.Equal(FacetState.Fine, Judged().State);
        Take(Check(Db, Web), Check(Db, stopped), Check(Db, stopped));
        Assert.Equal(FacetState.Unknown, Judged().State);

        var first = UpdateLedger.TakeList(new([], []), Check(Web), Noon);
        Assert.Null(Assert.Single(UpdateLedger.TakeList(first, Check(stopped), Noon.AddDays(1)).Exposures).Until);
        var removed = Assert.Single(UpdateLedger.TakeList(first, Check(), Noon.AddDays(1)).Exposures);
        Assert.Equal((Noon.AddDays(1), null), (removed.Until, removed.Operation));
    }

    [Fact]
    public void A_fixed_tag_with_a_higher_version_needs_work_and_is_nothing_to_install()
    {
        Take(Sees("compose"), Check(Db, Sso));

        Assert.Equal((FacetState.NeedsWork, FacetCode.Pending, "1 newer tag"), (Judged().State, Judged().Code, Judged().Summary));
        Assert.StartsWith(
            "compose:sso/server: 2026.8.1 exists. Read its release notes, and change the tag in line 3 of /srv/sso/.env.",
            Judged().Reason, StringComparison.Ordinal);

        // Schedules install what is pending, and deadlines and their alerts count exposures.
        var rows = UpdateLedger.TakeList(new([], []), Check(Db, Sso), Noon);
        Assert.Equal((0, 0, 0), (known.Of("compose")!.Pending, rows.Pending.Count, rows.Exposures.Count));
        Assert.Null(ApplicationVerdict.WhyUnknown(View().Facts()));
    }

    [Fact]
    public void A_hold_with_a_reason_accepts_an_old_tag_and_a_tag_that_is_still_built_needs_none()
    {
        Take(Sees("compose"), Check(Sso) with { Exceptions = [new("hold", [Sso.Name], "waits for the audit")] });
        Assert.Equal(FacetState.Fine, Judged().State);
        Assert.Equal("Not the newest version, and accepted by a hold: compose:sso/server (waits for the audit).", Judged().Reason);

        Take(Check(Sso) with { Exceptions = [new("hold", [Sso.Name], null)] });
        Assert.Equal(FacetState.NeedsWork, Judged().State);

        Take(Check(Db with { NewerTag = new("18") { Optional = true } }));
        Assert.Equal(FacetState.Fine, Judged().State);
    }

    [Fact]
    public void A_new_build_of_an_old_tag_does_not_make_it_fine()
    {
        var rebuilt = Sso with { State = ApplicationState.Newer, Newest = "2" };
        Take(Sees("compose"), Check(rebuilt));
        var installation = Check(rebuilt) with { Mode = PatchMode.Apply };
        Take(installation with { Findings = installation.Findings! with { Applications = [] } });
        Assert.Equal("1 newer tag", Judged().Summary);
    }

    [Fact]
    public void A_new_build_of_a_tag_whose_list_was_not_read_is_not_checked()
    {
        var rebuilt = Sso with { State = ApplicationState.Newer, Newest = "2", NewerTag = null, WhyNoTags = "It gives no list." };
        Take(Sees("compose"), Check(rebuilt));
        var installation = Check(rebuilt) with { Mode = PatchMode.Apply };

        Take(installation with { Findings = installation.Findings! with { Applications = [] } });

        Assert.Equal(FacetState.Unknown, Judged().State);
        Assert.Contains("It gives no list.", Judged().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_newer_tag_is_read_from_a_document_and_cut_to_size()
    {
        var document = $$$"""
            {"mode":"dry-run","packages":[],"kept_back":[],"held":[],"removed":[],"failed":[],"applications":[
            {"name":"compose:a/b","state":"current","newer_tag":{"tag":"18","in_same_line":"16.2","file":"/a","line":7,"optional":true}},
            {"name":"compose:a/c","state":"current","newer_tag":{"file":"{{{new string('x', 999)}}}"}}]}
            """;
        var items = PatchFindings.Read(document, "compose")!.Applications!;
        Assert.Equal(new NewerTag("18") { InSameLine = "16.2", File = "/a", Line = 7, Optional = true }, items[0].NewerTag);
        Assert.Equal((true, 256), (items[1].HasOldTag, items[1].NewerTag!.File!.Length));
    }

    [Theory]
    [InlineData(GuestStatus.Running, FacetState.NeedsWork)]
    [InlineData(GuestStatus.Unknown, FacetState.Unknown)]
    public void A_newer_image_counts_only_while_a_host_reports_its_guest(GuestStatus status, FacetState state)
    {
        Take(Sees("compose"), Check(Web));
        var seen = new GuestSeen(new(100), GuestType.Lxc, "shop", GuestStatus.Running, "debian", null, null, false, null);
        var guest = new GuestView("shop", seen, status, PlatformFamily.Debian, default, null)
        {
            Patches = known.Patches,
            OtherSources = known.OtherSources,
        };
        Assert.Equal(state, ApplicationVerdict.Of(ViewApplications.Of(guest, Noon, TimeSpan.FromDays(2)).Facts()).State);
    }

    [Fact]
    public void A_search_for_a_vulnerability_gets_the_images_also_of_an_old_list()
    {
        Take(Sees("compose"), Check(Sso, Sso with { Name = "compose:sso/worker" }));
        Assert.Equal(("sso:2024.2.1", false), Found(days: 0));
        Assert.Equal(("sso:2024.2.1", true), Found(days: 3));

        (string, bool) Found(int days)
        {
            var others = ViewOtherSoftware.Of(View(days));
            return (Assert.Single(others.Images), others.MayHaveMore);
        }
    }

    [Fact]
    public void A_page_takes_its_part_of_each_cluster()
    {
        var one = ClusterId.Parse("c0123456789abcdef");
        var other = ClusterId.Parse("cfedcba9876543210");
        var parts = ApplicationRows.Parts([new(one, "1", "a", 3), new(one, "3", "c", 9), new(other, "2", "b", 2)], skip: 2, take: 5);
        Assert.Equal(((2, 3), (0, 2)), (parts[one], parts[other]));
    }

    [Fact]
    public void An_unhealthy_container_without_protection_is_worse_until_a_person_checks_it()
    {
        Take(Sees("compose"), Check(Web));
        Take(Check(Web) with { Mode = PatchMode.Apply, Status = OperationStatus.Failed, Failure = new("unhealthy", "web is unhealthy") });
        var failedAt = Noon.AddMinutes(minutes);

        Take(Check(Web with { State = ApplicationState.Current }) with { Origin = OperationOrigin.Automatic });
        Assert.Equal((FacetCode.Unhealthy, "web is unhealthy"), (Judged().Code, Judged().Reason));
        Assert.False(UpdateLedger.HasEnded(known.Of("compose"), "unhealthy", failedAt));

        Take(Check(Web with { State = ApplicationState.Current }) with { Origin = OperationOrigin.Person });
        Assert.Equal(FacetState.Fine, Judged().State);
    }

    [Fact]
    public void A_person_reads_12_digits_of_a_digest() => Assert.Equal(
        "aaaaaaaaaaaa → web@sha256:bbbbbbbbbbbb", Digests.Shorten($"sha256:{new string('a', 64)} → web@sha256:{new string('b', 64)}"));

    private void Take(params OperationRecord[] ended) => known = ended.Aggregate(known, UpdateLedger.Take);

    private ViewApplications View(int days = 0) => new(known, null, Noon.AddDays(days), TimeSpan.FromDays(2));

    private Facet Judged(int days = 0) => ApplicationVerdict.Of(View(days).Facts());

    private OperationRecord Check(params ApplicationSeen[] items)
    {
        var check = Sees(null);
        var newer = items.Where(item => item.State is ApplicationState.Newer);
        PackageChange[] plan = [.. newer.Select(item => new PackageChange(item.Name, item.Installed, item.Newest!, false, null))];
        return check with { Source = "compose", Findings = check.Findings! with { Packages = plan, Applications = items } };
    }

    private OperationRecord Sees(params string[]? sources)
    {
        var at = Noon.AddMinutes(++minutes);
        return new()
        {
            Id = JobId.Parse($"01J{minutes:D23}"),
            Cluster = ClusterId.Parse("c0123456789abcdef"),
            Vmid = new(100),
            Name = "shop",
            Node = NodeName.Parse("pve1"),
            Mode = PatchMode.DryRun,
            RequestedBy = "ann",
            CreatedAt = at,
            StartedAt = at,
            CompletedAt = at,
            Status = OperationStatus.Succeeded,
            Findings = new(PatchMode.DryRun, [], [], [], [], [], false, [], null) { SourcesSeen = sources },
        };
    }
}
