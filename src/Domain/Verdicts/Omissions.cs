using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Verdicts;

/// <summary>
/// What "fine" and "compliant" do not cover, because nobody looks at it. Each figure counts machines. What is looked at and not known is
/// not here: it makes its facet unknown, and the machine is not fine.
/// </summary>
/// <param name="Vulnerabilities">Advisories are off.</param>
/// <param name="Packages">Advisories are on, and cover only some of the packages.</param>
/// <param name="Applications">No check has looked for images and applications.</param>
/// <param name="Items">Some images or applications are pinned, managed by another program, or accepted by a hold.</param>
public sealed record Omissions(int Vulnerabilities, int Packages, int Applications, int Items)
{
    /// <summary>Nothing is left out.</summary>
    public static Omissions None { get; } = new(0, 0, 0, 0);

    /// <summary>Those of one machine.</summary>
    /// <param name="facets">Its facets.</param>
    /// <param name="hasUncoveredPackages">Whether it has packages for which there are no advisories.</param>
    /// <param name="hasUncomparedItems">Whether it has images or applications that are not compared on purpose.</param>
    public static Omissions Of(Facets facets, bool hasUncoveredPackages = false, bool hasUncomparedItems = false) => new(
        facets.Vulnerabilities.State is FacetState.Off ? 1 : 0,
        hasUncoveredPackages ? 1 : 0,
        facets.Applications.State is FacetState.Off ? 1 : 0,
        hasUncomparedItems ? 1 : 0);

    /// <summary>Those of several machines.</summary>
    public static Omissions Sum(IEnumerable<Omissions> all) => all.Aggregate(None, (sum, one) => sum.Plus(one));

    /// <summary>These and others together.</summary>
    public Omissions Plus(Omissions other) => new(
        Vulnerabilities + other.Vulnerabilities, Packages + other.Packages, Applications + other.Applications, Items + other.Items);

    /// <summary>A sentence for each, about one machine.</summary>
    public IReadOnlyList<string> OnMachine() => Sentences(_ => string.Empty);

    /// <summary>A sentence for each, with its number of machines.</summary>
    public IReadOnlyList<string> InFleet() => Sentences(machines => $" on {Wording.Count(machines, "machine")}");

    private string[] Sentences(Func<int, string> where)
    {
        (int Machines, string What, string Why)[] all =
        [
            (Vulnerabilities, "Vulnerabilities are not checked", "advisories are off"),
            (Packages, "Some packages are not checked for vulnerabilities", "no advisories cover them"),
            (Applications, "Images and applications are not checked", "the last check did not look for them"),
            (Items, "Some images or applications are not compared", "they are pinned, managed elsewhere or accepted by a hold"),
        ];
        return [.. all.Where(one => one.Machines > 0).Select(one => $"{one.What}{where(one.Machines)}: {one.Why}.")];
    }
}
