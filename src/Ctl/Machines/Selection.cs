using System.IO.Enumeration;
using NannyOrleans.Ctl.Typos;

namespace NannyOrleans.Ctl.Machines;

/// <summary>What somebody has typed for one or several machines.</summary>
/// <param name="Text">As it was typed: a name, an id, or a pattern with <c>*</c> and <c>?</c>.</param>
/// <param name="Id">The id of the one machine that it names; null for a pattern.</param>
internal sealed record Wanted(string Text, string? Id = null)
{
    /// <summary>Whether a text is a pattern and no name.</summary>
    public static bool IsPattern(string text) => text.AsSpan().ContainsAny('*', '?');

    // A pattern is for names. By ids it would mean machines that nobody thinks of: all of a cluster's begin with the same letter, and all
    // containers' with another.
    public bool Means(Machine machine) => Id is not null ? machine.Id == Id
        : FileSystemName.MatchesSimpleExpression(Text, machine.Name)
            || (machine.ShortId is { } form
                && Text.StartsWith(form[..(form.IndexOf('-', StringComparison.Ordinal) + 1)], StringComparison.Ordinal)
                && FileSystemName.MatchesSimpleExpression(Text, form));
}

/// <summary>From names, patterns, tags and a cluster to machines.</summary>
internal static class Selection
{
    /// <summary>
    /// The machines that are meant, by name. Each text that was typed must mean one at least: a misspelled one would be left out in
    /// silence.
    /// </summary>
    /// <param name="all">All there are.</param>
    /// <param name="wanted">What was typed; nothing for all.</param>
    /// <param name="tags">Only machines with one of these tags; nothing for all.</param>
    /// <param name="isMember">Whether a machine belongs to the cluster that is asked for; null for all.</param>
    public static IReadOnlyList<Machine> Of(
        IReadOnlyList<Machine> all, IReadOnlyList<Wanted> wanted, IReadOnlyList<string> tags, Func<Machine, bool>? isMember)
    {
        var within = all.Where(machine => (tags.Count is 0 || machine.Row.Tags.Intersect(tags, StringComparer.OrdinalIgnoreCase).Any())
            && isMember?.Invoke(machine) is not false).ToArray();
        var bounds = string.Concat(tags.Count is 0 ? string.Empty : $" with the tag {string.Join(" or ", tags)}",
            isMember is null ? string.Empty : " in this cluster");
        if (wanted.FirstOrDefault(one => !within.Any(one.Means)) is { } lost)
        {
            throw new CtlFailure($"MACHINE: '{lost.Text}' matches no machine{bounds}. nannyctl machines lists them.");
        }

        var chosen = within.Where(machine => wanted.Count is 0 || wanted.Any(one => one.Means(machine))).ToArray();

        // A VM and the machine inside it are one thing, and the server finds the way from the VM to the agent in it.
        var inside = chosen.Select(machine => machine.AgentInside).OfType<string>().ToHashSet();
        return chosen.Length > 0
            ? [.. chosen.Where(machine => !inside.Contains(machine.Id)).OrderBy(machine => machine.Name, StringComparer.OrdinalIgnoreCase)
                .ThenBy(machine => machine.Id, StringComparer.Ordinal)]
            : throw new CtlFailure(Sentences.Join($"There is no machine{bounds}.", NearestTag(all, tags)));
    }

    /// <summary>The first of some tags that no machine has; null when all are in use.</summary>
    public static string? UnusedTag(IReadOnlyList<Machine> all, IReadOnlyList<string> tags) =>
        tags.Except(all.SelectMany(machine => machine.Row.Tags), StringComparer.OrdinalIgnoreCase).FirstOrDefault();

    /// <summary>The question for the tag that was meant by one that no machine has; null when there is none.</summary>
    public static string? NearestTag(IReadOnlyList<Machine> all, IReadOnlyList<string> tags) =>
        UnusedTag(all, tags) is { } unused ? Nearest.Question(unused, all.SelectMany(machine => machine.Row.Tags).Distinct()) : null;

    /// <summary>Leaves out the spare guests of restores, but for those that were named one by one.</summary>
    public static IReadOnlyList<Machine> WithoutSpares(IReadOnlyList<Machine> all, IReadOnlyList<Wanted> wanted) =>
        [.. all.Where(machine => !machine.IsReplaced || wanted.Any(typed => typed.Id == machine.Id))];

    /// <summary>
    /// Gives a filter for the server that selects at least what <see cref="Of"/> needs: the machines that may be meant, and the silent
    /// agents that some of them are reached by. Null when that takes the whole list.
    /// </summary>
    public static string? FilterFor(IReadOnlyList<Wanted> wanted, IReadOnlyList<string> tags)
    {
        const int MostTerms = 20;
        if (wanted.Count is > 0 and <= MostTerms && wanted.All(machine => machine.Id is not null))
        {
            return AnyOf(wanted.Select(machine => $"id=='{machine.Id}'"));
        }

        // Other characters would have to be escaped.
        if (tags.Count is > 0 and <= MostTerms && tags.All(tag => tag.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-')))
        {
            return AnyOf(tags.Select(tag => $"tags~'{tag}'"));
        }

        return null;

        static string AnyOf(IEnumerable<string> terms) => string.Join("||", terms.Append("status=='offline'"));
    }
}
