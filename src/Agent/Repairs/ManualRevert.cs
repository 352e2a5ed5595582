using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Repairs;

/// <summary>The packages that a user's revert changes.</summary>
/// <param name="Chosen">The packages to revert.</param>
/// <param name="Forbidden">The packages that apt must not take along.</param>
/// <param name="LeftOut">Harmless packages that stay, because the packages of one source are only reverted together.</param>
/// <param name="Refusal">Why nothing is reverted; null when something is.</param>
internal sealed record ManualRevert(SurveyedPackage[] Chosen, string[] Forbidden, string[] LeftOut, string? Refusal)
{
    public static ManualRevert Choose(SurveyedPackage[] installed, RevertOrder order, bool isOfNode)
    {
        var named = Array.FindAll(installed, package => order.Packages?.Contains(package.Name) is not false);
        if (named is [])
        {
            return Refuse("None of these packages still has the version that the update installed.");
        }

        // On a node, forcing one package must not take corosync or the boot loader along.
        var forced = named.Where(package => order is { Force: true, Packages: not null } && FindNodeRisk(package) is not null);
        var staying = installed.Where(package => FindNodeRisk(package) is not null).Select(package => package.Source)
            .Except(forced.Select(package => package.Source)).ToHashSet();
        var siblings = Array.FindAll(named, package => staying.Contains(package.Source) && FindNodeRisk(package) is null);
        SurveyedPackage[] chosen = [.. named.Except(siblings)];
        if (chosen is [])
        {
            var needed = installed.First(package => package.Source == named[0].Source && FindNodeRisk(package) is not null);
            return Refuse($"{named[0].Name} can only be reverted together with {needed.Name}. Name that too, and use --force.");
        }

        if (chosen.Select(FindRisk).OfType<string>().FirstOrDefault() is { } risk)
        {
            return Refuse($"{risk} Use --force to revert anyway.");
        }

        var forbidden = installed.Where(package => FindRisk(package) is not null).Select(package => package.Name);
        return new(chosen, [.. forbidden], [.. siblings.Select(package => package.Name)], null);

        string? FindNodeRisk(SurveyedPackage package) =>
            isOfNode ? NodePackages.FindRevertRisk(package.Name, package.Old, package.New) : null;

        string? FindRisk(SurveyedPackage package)
        {
            if (staying.Contains(package.Source) && FindNodeRisk(package) is { } ofNode)
            {
                return $"{package.Name}: {ofNode}";
            }

            return order.Force ? null : package.Risk;
        }
    }

    private static ManualRevert Refuse(string reason) => new([], [], [], reason);
}
