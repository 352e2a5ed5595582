using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Forges;

/// <summary>What one machine wants to know from forges.</summary>
/// <param name="Script">The address of its helper script; null without one.</param>
/// <param name="Repositories">The repositories of the applications that are set for it.</param>
/// <param name="CheckedAt">When the last check of its applications was asked for; null when there was none.</param>
public sealed record ForgeInterest(string? Script, IReadOnlyList<string> Repositories, DateTimeOffset? CheckedAt)
{
    /// <summary>Finds it; null where no administrator has switched asking on.</summary>
    public static ForgeInterest? Of(GuestSettings settings, Target target)
    {
        if (settings.AskForges is not true)
        {
            return null;
        }

        var known = (target.Guest?.Updates ?? target.Node.Updates).Of(UpdateSourceList.OfGuestSettings.Name);
        var script = ApplicationRun.Shown(known?.Applications ?? []).Select(order => order.Address).OfType<string>().FirstOrDefault();
        var repositories = (settings.Applications ?? []).Select(application => application.Repository).OfType<string>();
        return new(script, [.. repositories], known?.Operation.Time);
    }

    /// <summary>Lists its questions. Those of its helper script are known once that was read.</summary>
    public IEnumerable<ForgeQuestion> Questions(ForgeBook book) =>
        Repositories.Select(repository => new ForgeQuestion(repository)).Concat(Script is null ? [] : book.QuestionsOf(Script));

    /// <summary>True when an answer has changed since its last check.</summary>
    public bool HasNews(ForgeBook book) => Questions(book).Select(question => question.Key()).Append(Script).OfType<string>()
        .Any(key => book.Entries.GetValueOrDefault(key)?.ChangedAt > CheckedAt);
}
