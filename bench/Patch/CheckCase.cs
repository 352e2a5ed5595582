namespace NannyOrleans.Bench.Patch;

/// <summary>
/// The daily check of one guest that has no update, beside <c>apt-get update</c> and <c>apt-get -s upgrade</c>. Its repository has as
/// many packages as Debian's: with a small one, apt has nearly nothing to do.
/// </summary>
internal static class CheckCase
{
    private const int Guest = 100;
    private const int Packages = 68_000;
    private const int Rounds = 11;
    private const string Bare = "apt-get -q update && apt-get -q -s upgrade";

    // Each package needs five earlier ones, as in Debian on average.
    private const string MakePackages = """
        mkdir "$REPOSITORY"
        awk -v count="$COUNT" 'BEGIN {
            for (i = 1; i <= count; i++) {
                printf "Package: made-%d\nVersion: 1.%d-1\nArchitecture: all\nMaintainer: bench\nSection: misc\nPriority: optional\n", i, i
                printf "Installed-Size: 100\nFilename: ./made-%d.deb\nSize: 1000\nSHA256: %064d\nDescription: number %d\n", i, i, i
                printf "Depends: libc6 (>= 2.0)"
                for (j = 1; j < 5 && i > 1; j++) printf ", made-%d (>= 1)", 1 + int(rand() * (i - 1))
                printf "\n\n"
            }
        }' >"$REPOSITORY/Packages"
        """;

    private const string Publish = """
        cd "$REPOSITORY"
        printf 'Package: new-%s\nVersion: 1\nArchitecture: all\nFilename: ./new.deb\nSize: 1\n\n' "$(date +%s%N)" >>Packages
        printf 'Date: %s\nSHA256:\n %.64s %s Packages\n' "$(LC_ALL=C date -Ru)" "$(sha256sum Packages)" "$(stat -c %s Packages)" >Release
        """;

    public static async Task Run()
    {
        using var server = await BenchServer.Start();
        await using var host = await LabHost.Up(1);
        host.ChargeForCommands();
        await host.StartAgent(server, discoverySeconds: 300, metricsSeconds: 30);
        using var guests = new Guests(host, 1);
        var repository = ("REPOSITORY", Path.Combine(guests.Directory, "repository"));
        await Shell.Run(MakePackages, host, repository, ("COUNT", $"{Packages}"));
        await Shell.Run(Publish, host, repository);
        using var mirror = new Mirror(repository.Item2, double.PositiveInfinity);
        await mirror.OfferTo(host, [Guest]);
        var ours = new Ours(server, host);
        await ours.Ready(1);
        var others = new Contenders(host, guests.Directory, 1);
        await ours.Check([Guest]);
        await ours.Check([Guest]); // the server has its list of packages now

        var same = await Ratio("A check with the same lists", () => Task.CompletedTask);
        var changed = await Ratio("A check with a new list", () => Shell.Run(Publish, host, repository));
        await ProgramCosts.Compare(
            server, host, 1, () => Shell.Run(Publish, host, repository), () => ours.Check([Guest]), () => others.InEach([Guest], Bare));
        Figures.Ceiling("patch-check-nothing-new-over-bare", same, "x", 1);
        Figures.Ceiling("patch-check-new-list-over-bare", changed, "x", 1.33);

        Task<double> Ratio(string what, Func<Task> prepare) =>
            Pairs.Ratio(what, Rounds, prepare, () => ours.Check([Guest]), () => others.InEach([Guest], Bare));
    }
}
