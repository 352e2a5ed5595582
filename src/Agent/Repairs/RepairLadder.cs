using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Repairs;

/// <summary>A failure that is to be repaired, and the steps that may be used.</summary>
/// <param name="Services">The services behind the failure.</param>
internal sealed record RepairCase(FailedServices Services)
{
    public bool MayRestart { get; init; }

    /// <summary>How much of the update may be reverted; null for nothing.</summary>
    public RevertScope? Scope { get; init; }

    /// <summary>True when the failure was found after the update's own health checks had passed.</summary>
    public bool IsLate { get; init; }

    /// <summary>True on a node, where each step of a search would restart services that its guests and its cluster depend on.</summary>
    public bool IsAllAtOnce { get; init; }
}

/// <summary>The result of a repair.</summary>
/// <param name="Report">What was done.</param>
/// <param name="LastCheck">The health checks after the last step; null when no step was taken.</param>
internal sealed record RepairResult(RepairReport Report, Evidence? LastCheck);

/// <summary>
/// Repairs a machine with the least destructive step that works: first a restart, then reverts of more and more packages. It does no I/O
/// of its own, and takes the same path whenever its tools give the same answers.
/// </summary>
internal sealed class RepairLadder(RepairCase failure, IRepairTools tools)
{
    private const int MaxSteps = 32;

    private RepairReport report = RepairReport.Nothing;
    private Evidence? lastCheck;
    private IReadOnlyList<SurveyedPackage> packages = [];
    private HashSet<string> installedAtFirst = [];
    private string[] forbidden = [];

    private SurveyedPackage[] Reverted => [.. packages.Where(package => !package.IsInstalled && installedAtFirst.Contains(package.Name))];

    public async Task<RepairResult> Run()
    {
        if (failure is { MayRestart: true, Services.Restartable: [_, ..] })
        {
            report = report with { Restarted = await tools.Restart(failure.Services.Restartable) };
        }

        var isRestartEnough = report.Restarted is not [] && await Check("restart", isLast: failure.Scope is null);

        // Without evidence against the update, only a failure that survives a restart is worth an experiment.
        var mayRevert = failure.Scope is not null && (failure.Scope is not RevertScope.Programs || report.Restarted is not []);
        if (!isRestartEnough && mayRevert)
        {
            await RevertUntilHealthy(failure.Scope!.Value);
        }

        return new(report, lastCheck);
    }

    private static string[] NameAll(IEnumerable<SurveyedPackage> some) => [.. some.Select(package => package.Name)];

    private bool IsRunByFailedService(SurveyedPackage package) => package.RunBy.Any(failure.Services.Responsible.Contains);

    private async Task RevertUntilHealthy(RevertScope scope)
    {
        if (!await Survey("survey"))
        {
            return;
        }

        installedAtFirst = [.. NameAll(packages.Where(package => package.IsInstalled))];
        var suspects = packages.Where(package => package.State is PackageState.Broken || IsRunByFailedService(package))
            .Select(package => package.Source).ToHashSet();
        var culprits = await FindCulprits(scope);

        // Packages that turned out to be innocent get their fixes back, and so do all if the likeliest cause had to stay.
        var hasSuspectStayed = packages.Any(package => forbidden.Contains(package.Name) && IsRunByFailedService(package));
        if (report.IsHealthy || hasSuspectStayed || scope is not RevertScope.Everything)
        {
            var unrelated = report.IsHealthy ? [] : NameAll(Reverted.Where(package => !suspects.Contains(package.Source)));
            culprits = await ReinstallAllBut(culprits);
            var reinstalled = unrelated.Except(NameAll(Reverted)).ToArray();
            report = report with { Reinstalled = reinstalled.Length > 0 ? reinstalled : null };
        }
        else
        {
            // No revert has helped. A package's script can do damage that survives one, so the service's own packages stay held.
            culprits = NameAll(Reverted.Where(package => suspects.Contains(package.Source)));
        }

        var reverted = Reverted.Select(package => package.ToReverted(isHeld: culprits.Contains(package.Name)));
        report = report with { Reverted = [.. reverted], Obstacle = report.IsHealthy ? null : report.Obstacle };
    }

    // Returns the packages of the step after which the machine was healthy; none when it never was.
    private async Task<string[]> FindCulprits(RevertScope scope)
    {
        // Any revert would first finish that installation, and so run the script again that may have migrated data.
        if (packages.Any(package => package.State is PackageState.Broken && forbidden.Contains(package.Name)))
        {
            return [];
        }

        var isReproducible = !failure.IsLate || report.Restarted is not [];
        var permitted = packages.Where(package => package.IsInstalled && !forbidden.Contains(package.Name));
        var steps = RevertPlan.DivideIntoSteps(permitted, failure.Services, scope, isReproducible);
        if (failure.IsAllAtOnce && steps.Count > 1)
        {
            steps = [[.. steps.SelectMany(step => step)]];
        }

        for (var number = 1; number <= steps.Count; number++)
        {
            if (number > 1 && !await Survey($"survey-{number}"))
            {
                break;
            }

            var revertedBefore = NameAll(Reverted);
            var step = Array.FindAll(steps[number - 1], package => !revertedBefore.Concat(forbidden).Contains(package.Name));
            if (step is [])
            {
                continue;
            }

            await Revert($"revert-{number}", step);
            string[] justReverted = [.. NameAll(Reverted).Except(revertedBefore)];
            if (justReverted is [])
            {
                // One package that can't be reverted must not block the others in its step.
                steps.AddRange(RevertPlan.Halve(step).Take(MaxSteps - steps.Count));
            }
            else if (await Check($"revert-{number}", isLast: number == steps.Count))
            {
                return justReverted;
            }
        }

        return [];
    }

    // Returns the packages to hold, which are all of them if the machine breaks again.
    private async Task<string[]> ReinstallAllBut(string[] culprits)
    {
        var wasHealthy = report.IsHealthy;
        if (Reverted.All(package => culprits.Contains(package.Name)) || (wasHealthy && !await Survey("survey-reverted")))
        {
            return culprits;
        }

        // On a healthy machine, a package that couldn't be reverted again is left for the next update.
        var innocent = Array.FindAll(Reverted, package => !culprits.Contains(package.Name) && !(wasHealthy && package.MayHaveMigrated));
        if (innocent is [])
        {
            return culprits;
        }

        await tools.Reinstall(innocent, culprits, RevertPlan.ListServicesToStart(innocent, failure.Services));
        var hasRelapsed = wasHealthy && !await Check("reinstall", isLast: false);
        var mayRevert = await Survey("survey-reinstalled");
        if (!hasRelapsed)
        {
            return culprits;
        }

        var revertible = Array.FindAll(innocent, package => !forbidden.Contains(package.Name));
        if (mayRevert && revertible is not [] && await Revert("revert-again", revertible))
        {
            await Check("revert-again", isLast: true);
        }

        return NameAll(Reverted);
    }

    // New code may migrate its data at any time, so this comes before each revert. False when nothing may be reverted.
    private async Task<bool> Survey(string step)
    {
        var survey = await tools.Survey(step);
        packages = survey.Packages ?? packages;
        if (survey.Error is { } obstacle)
        {
            report = report with { Obstacle = obstacle };
            return false;
        }

        // The packages of one source only go back together.
        var installed = packages.Where(package => package.IsInstalled).ToArray();
        var risky = Array.FindAll(installed, package => package.MayHaveMigrated);
        forbidden = NameAll(installed.Where(package => risky.Any(other => other.Source == package.Source)));
        var likeliest = risky.MaxBy(IsRunByFailedService);
        report = report with { Obstacle = likeliest?.Risk ?? report.Obstacle };
        return true;
    }

    // False when the script has not said what it did.
    private async Task<bool> Revert(string name, SurveyedPackage[] step)
    {
        var result = await tools.Revert(name, step, RevertPlan.ListServicesToStart(step, failure.Services), forbidden);
        if (result.Packages is null || !result.Packages.Any(package => package.State is PackageState.Reverted && IsIn(step, package)))
        {
            report = report with { Obstacle = result.Error ?? report.Obstacle };
        }

        packages = result.Packages ?? packages;
        return result.Packages is not null;

        static bool IsIn(SurveyedPackage[] some, SurveyedPackage package) => some.Any(other => other.Name == package.Name);
    }

    private async Task<bool> Check(string step, bool isLast)
    {
        lastCheck = await tools.Check($"check-{step}", isLast);
        report = report with { IsHealthy = lastCheck.Failed is [] };
        return report.IsHealthy;
    }
}
