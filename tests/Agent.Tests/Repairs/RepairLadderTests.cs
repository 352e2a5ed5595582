using NannyOrleans.Agent.Repairs;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Repairs;

/// <summary>The order of a repair's steps, on a model of a machine whose service <c>web</c> has failed.</summary>
public sealed class RepairLadderTests
{
    private static readonly FailedServices Web = new(["web"], []) { Restartable = ["web"] };
    private static readonly RepairCase Early = new(Web) { MayRestart = true, Scope = RevertScope.Everything };

    private static readonly SurveyedPackage[] Update =
    [
        Create("vim"),
        Create("libc") with { MappedBy = ["web", "db", "mail"] },
        Create("db") with { RunBy = ["db"] },
        Create("libssl") with { MappedBy = ["web"] },
        Create("web-common") with { Source = "web" },
        Create("web") with { RunBy = ["web"] },
    ];

    [Theory]
    [InlineData("web", "restart, revert web-common web", "web-common web")]
    [InlineData("libssl", "restart, revert web-common web, revert libssl, reinstall web-common web", "libssl")]
    [InlineData("db", "restart, revert web-common web, revert libssl, revert libc, revert db, reinstall libc libssl web-common web", "db")]
    public async Task The_likeliest_package_goes_first_and_only_the_culprit_stays_reverted(string bad, string steps, string held)
    {
        var machine = new ModelMachine(Update, bad);

        var report = await Repair(Early, machine);

        Assert.Equal((steps, held, held, true), (machine.Steps, Name(report.Reverted), ListHeld(report), report.IsHealthy));
    }

    [Fact]
    public async Task Nothing_is_reverted_when_a_restart_helps()
    {
        var machine = new ModelMachine(Update, "web") { IsCuredByRestart = true };

        Assert.True(await Repair(Early, machine) is { IsHealthy: true, Restarted: ["web"], Reverted: [] });
        Assert.Equal("restart", machine.Steps);
    }

    [Fact]
    public async Task When_no_revert_helps_only_the_packages_of_the_failed_service_are_held()
    {
        var report = await Repair(Early, new ModelMachine(Update, "a missing directory"));

        Assert.Equal((false, Update.Length, "web-common web"), (report.IsHealthy, report.Reverted.Count, ListHeld(report)));
    }

    [Fact]
    public async Task Two_bad_packages_are_both_held_although_the_first_looked_innocent()
    {
        var report = await Repair(Early, new ModelMachine(Update, "web", "libssl"));

        Assert.Equal((true, "libssl web-common web"), (report.IsHealthy, ListHeld(report)));
    }

    [Theory]
    [InlineData("web", "web has migrated.")]
    [InlineData("libssl", null)]
    public async Task A_package_that_may_have_migrated_its_data_blocks_only_its_own_source(string bad, string? obstacle)
    {
        var machine = new ModelMachine([.. Update[..5], Update[5] with { Risk = "web has migrated." }], bad);

        var report = await Repair(Early, machine);

        Assert.Equal((obstacle, obstacle is null), (report.Obstacle, report.IsHealthy));
        Assert.DoesNotContain("web", machine.Steps);
        Assert.Equal(report.IsHealthy ? bad : "", Name(report.Reverted));
        Assert.Equal(!report.IsHealthy, report.Reinstalled?.Contains("libssl") is true);
    }

    [Fact]
    public async Task Nothing_is_reverted_beside_a_half_installed_package_that_may_have_migrated_its_data()
    {
        var machine = new ModelMachine([.. Update[..5], Update[5] with { State = PackageState.Broken, Risk = "web has migrated." }], "web");

        Assert.Equal(("web has migrated.", "restart"), ((await Repair(Early, machine)).Obstacle, machine.Steps));
    }

    [Fact]
    public async Task A_package_that_the_script_refuses_does_not_block_the_others_in_its_step()
    {
        var machine = new ModelMachine(Update, "libssl") { Refused = "web" };

        var report = await Repair(Early with { IsLate = true, MayRestart = false }, machine);

        Assert.Equal((true, "libssl"), (report.IsHealthy, ListHeld(report)));
    }

    [Theory]
    [InlineData("revert web-common web")]
    [InlineData("reinstall web-common web")]
    public async Task A_migration_in_the_middle_of_a_repair_ends_the_reverts(string step)
    {
        var machine = new ModelMachine(Update, "web", "libssl") { Migrated = "/var/lib/web", MigratesAfter = step };

        var report = await Repair(Early, machine);

        Assert.EndsWith(step, machine.Steps);
        Assert.Contains("/var/lib/web", report.Obstacle);
    }

    [Theory]
    [InlineData(true, "restart, revert web-common web, reinstall web-common web")]
    [InlineData(false, "")]
    public async Task An_experiment_that_does_not_help_leaves_everything_installed(bool mayRestart, string steps)
    {
        var machine = new ModelMachine(Update, "another guest");

        var report = await Repair(Early with { Scope = RevertScope.Programs, MayRestart = mayRestart }, machine);

        Assert.Equal((steps, 0, false), (machine.Steps, report.Reverted.Count, report.IsHealthy));
    }

    [Fact]
    public async Task Any_one_bad_package_found_early_or_late_causes_at_most_two_outages_and_none_needs_a_person()
    {
        var random = new Random(80);
        for (var world = 0; world < 2000; world++)
        {
            var packages = Enumerable.Range(0, random.Next(1, 300)).Select(number => Draw(number, random)).ToArray();
            var isLate = random.Next(2) is 0;

            // What crashes a service late is in its memory. Anything can break it at once.
            var candidates = Array.FindAll(packages, package => !isLate || package.RunBy.Concat(package.MappedBy).Contains("web"));
            if (candidates is [])
            {
                continue;
            }

            var bad = candidates[random.Next(candidates.Length)].Name;
            var machine = new ModelMachine(packages, bad) { IsCuredByRestart = isLate };
            var report = await Repair(Early with { IsLate = isLate }, machine);
            var outages = 1 + machine.Relapses;
            if (machine.HasBadPackage)
            {
                report = await Repair(Early with { IsLate = true, MayRestart = false }, machine);
                outages += 1 + machine.Relapses;
            }

            Assert.True(outages <= 2 && report.IsHealthy && !machine.HasBadPackage, $"world {world}: {machine.Steps}");
            Assert.Contains(bad, report.ListHeldVersions().Keys);
            Assert.InRange(machine.Steps.Split(", ").Length, 1, 15);
        }
    }

    private static SurveyedPackage Create(string name) => new(name, "1", "2", name, PackageState.Updated);

    private static SurveyedPackage Draw(int number, Random random) => Create($"p{number}") with
    {
        Source = $"s{number / 2}",
        RunBy = random.Next(20) is 0 ? [random.Next(2) is 0 ? "web" : "db"] : [],
        MappedBy = random.Next(8) is 0 ? ["web"] : [],
    };

    private static async Task<RepairReport> Repair(RepairCase failure, ModelMachine machine) =>
        (await new RepairLadder(failure, machine).Run()).Report;

    private static string Name(IEnumerable<RevertedPackage> packages) => string.Join(' ', packages.Select(package => package.Name));

    private static string ListHeld(RepairReport report) => string.Join(' ', report.ListHeldVersions().Keys);

    // It is broken for as long as a bad package is installed. A name that is no package stands for a cause that no revert removes.
    private sealed class ModelMachine(SurveyedPackage[] update, params string[] bad) : IRepairTools
    {
        private readonly List<string> steps = [];
        private readonly HashSet<string> reverted = [];
        private bool wasRestarted;

        public bool IsCuredByRestart { get; init; }

        /// <summary>A package that makes the script refuse its whole step.</summary>
        public string? Refused { get; init; }

        public string? Migrated { get; init; }

        /// <summary>The step after which the data is found migrated; null for from the start.</summary>
        public string? MigratesAfter { get; init; }

        public string Steps => string.Join(", ", steps);

        public bool HasBadPackage => !reverted.IsSupersetOf(bad);

        /// <summary>How often a bad package was installed again.</summary>
        public int Relapses { get; private set; }

        public Task<string[]> Restart(IReadOnlyList<string> services)
        {
            steps.Add("restart");
            wasRestarted = true;
            return Task.FromResult(services.ToArray());
        }

        public Task<PackageSurvey> Survey(string step)
        {
            var now = update.Select(package => reverted.Contains(package.Name) ? package with { State = PackageState.Reverted } : package);
            var migrated = Steps.Contains(MigratesAfter ?? "") ? Migrated : null;
            return Task.FromResult(new PackageSurvey([.. now.Select(package => package with { Risk = migrated ?? package.Risk })], null));
        }

        public Task<PackageSurvey> Revert(
            string step, IReadOnlyList<SurveyedPackage> packages, IReadOnlyList<string> services, IReadOnlyList<string> forbidden)
        {
            if (packages.Any(package => package.Name == Refused))
            {
                return Task.FromResult(new PackageSurvey(null, "It was not saved."));
            }

            steps.Add($"revert {string.Join(' ', packages.Select(package => package.Name))}");
            reverted.UnionWith(packages.Select(package => package.Name));
            wasRestarted = true;
            return Survey(step);
        }

        public Task Reinstall(IReadOnlyList<SurveyedPackage> packages, IReadOnlyList<string> held, IReadOnlyList<string> services)
        {
            steps.Add($"reinstall {string.Join(' ', packages.Select(package => package.Name))}");
            Relapses += packages.Count(package => bad.Contains(package.Name));
            reverted.ExceptWith(packages.Select(package => package.Name));
            return Task.CompletedTask;
        }

        public Task<Evidence> Check(string step, bool isLast)
        {
            var passes = !HasBadPackage || (IsCuredByRestart && wasRestarted);
            return Task.FromResult(new Evidence { Failed = passes ? [] : [new("unit web.service", "failed")] });
        }
    }
}
