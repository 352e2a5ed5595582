using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Http;

/// <summary>Whoever is refused is told why and what it takes; whoever has a wrong address, that it is wrong.</summary>
[NotQuick]
public sealed class RefusalWordsTests(SharedServer shared)
{
    [Fact]
    public async Task A_token_that_may_do_less_than_its_person_says_so()
    {
        var program = await TokenFor("view");
        Assert.Equal("This token may only view, as its scope says; this needs the permission to operate.",
            await Refused(program.PostLikeCurl("/api/patches", "{}")));
        Assert.Equal("This token may only view, as its scope says; this needs the permission to administer.",
            await Refused(program.Get("/api/people")));
        Assert.Equal(
            "A user must sign in for this. A token for programs is not accepted.", await Refused(program.Get("/api/tokens")));
        Assert.StartsWith("This token may only view and operate,", await Refused((await TokenFor("operate", "view")).Get("/api/audit")),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Roles_that_do_not_reach_are_named()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await using var other = await HostPeer.Register(shared.Admin, Some.Cluster());
        Assert.Equal(
            "You have no role yet; this needs the permission to view.", await Refused((await shared.SignIn()).Get("/api/agents")));
        Assert.Equal("Your role is viewer; this needs the permission to operate.",
            await Refused((await shared.SignIn(("viewer", null))).PostLikeCurl("/api/patches", "{}")));
        Assert.Equal(
            "You may administer single clusters; this needs the permission to administer everywhere.",
            await Refused((await shared.SignIn(("administrator", host.Cluster.Value))).Get("/api/people")));

        var both = await shared.SignIn(("operator", host.Cluster.Value), ("viewer", other.Cluster.Value));
        var said = await Refused(both.PostLikeCurl("/api/patches", Some.Order(other.Id.Value)));
        Assert.Equal($"Your role on {other.Cluster} is viewer; this needs the permission to operate.", said);
    }

    [Fact]
    public async Task Who_may_not_approve_a_host_is_told_what_it_takes()
    {
        var asked = (await HostPeer.AskForCode(shared.Anonymous, Some.Cluster().Value, "pve7", "pve7.lan", "home")).Is(200);
        var program = await TokenFor("view", "operate", "approve", "administer", "force");
        Assert.Contains("A token for programs is not accepted. Use nannyctl login", await Approve(program), StringComparison.Ordinal);
        Assert.Equal(
            "Only an administrator of all clusters can approve or deny a node.", await Approve(await shared.SignIn(("operator", null))));

        Task<string?> Approve(Caller caller) =>
            Refused(caller.PostForm("/device", ("user_code", asked.Text("user_code")), ("decision", "approve")));
    }

    [Fact]
    public async Task Agents_and_people_are_told_that_they_are_at_the_others_door()
    {
        var agent = shared.Anonymous.With((await HostPeer.Register(shared.Admin, Some.Cluster())).AccessToken);
        Assert.StartsWith("This is the token of a host's agent", await Refused(agent.Get("/api/agents")), StringComparison.Ordinal);
        Assert.StartsWith("This is the token of a host's agent", await Refused(agent.Get("/api/session")), StringComparison.Ordinal);
        Assert.Equal("This is for the agents of hosts.", await Refused(shared.Admin.Get("/api/scripts/apt-update.sh/content")));
    }

    [Fact]
    public async Task Who_shows_no_token_is_told_how_and_who_shows_a_bad_one_that_it_is_bad()
    {
        Assert.Contains("Authorization: Bearer TOKEN", (await shared.Anonymous.Get("/api/agents")).IsProblem(401, "unauthorized")
            .GetProperty("detail").GetString(), StringComparison.Ordinal);
        foreach (var bad in (string[])["garbage", "nanny_pat_garbage"])
        {
            Assert.Equal("This token is not known, has expired or was revoked.",
                (await shared.Anonymous.With(bad).Get("/api/agents")).IsProblem(401, "unauthorized").GetProperty("detail").GetString());
        }
    }

    [Fact]
    public async Task Whoever_has_signed_in_learns_that_an_address_or_a_method_is_wrong()
    {
        foreach (var caller in new[] { await TokenFor("view"), await shared.SignIn(), shared.Admin })
        {
            Assert.Equal("There is nothing at this address.",
                (await caller.Get("/api/agnets")).IsProblem(404, "not-found").GetProperty("detail").GetString());
            (await caller.Send("PUT", "/api/topology")).IsProblem(405, "method-not-allowed");
        }
    }

    [Fact]
    public async Task A_browser_with_a_wrong_address_sees_a_page_with_the_way_back_and_a_program_a_problem()
    {
        var browser = (await (await NewPerson.Make(shared)).SignInByCookie())
            .Saying(("Accept", "text/html,application/xhtml+xml,*/*;q=0.8"));
        var page = (await browser.Get("/no/such/page")).Is(404);
        Assert.Equal("text/html", page.ContentType);
        Assert.Matches("<h1><bdi[^>]*>Page not found<", page.Body);
        Assert.Matches("<a [^>]*href=\"/\"[^>]*>Go to the Overview", page.Body);
        // it is drawn as the others are
        Assert.Contains("script-src 'self'", page.Header("Content-Security-Policy"), StringComparison.Ordinal);

        (await browser.Get("/api/no-such-thing")).IsProblem(404, "not-found");
        (await shared.Admin.Get("/no/such/page")).IsProblem(404, "not-found");
        (await shared.Anonymous.Get("/no/such/page")).IsProblem(401, "unauthorized");

        // Who has not signed in is asked to, as for any page, and comes back to the address.
        var door = (await shared.Anonymous.Saying(("Accept", "text/html")).Get("/no/such/page")).Is(302);
        Assert.Contains("/signin?", door.Header("Location"), StringComparison.Ordinal);
        Assert.Contains("no%2Fsuch%2Fpage", door.Header("Location"), StringComparison.Ordinal);
    }

    private static async Task<string?> Refused(Task<Answer> call) =>
        (await call).IsProblem(403, "forbidden").GetProperty("detail").GetString();

    private async Task<Caller> TokenFor(params string[] scopes) => shared.Anonymous.With(
        (await shared.Admin.PostJson("/api/tokens",
            new { name = "a program", scopes, expires_at = TimeProvider.System.GetUtcNow().AddDays(1) })).Is(201).Text("token"));
}
