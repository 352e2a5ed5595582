using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Forges;

/// <summary>What the server has read of one helper script or repository.</summary>
/// <param name="AskedAt">When it last asked. That is stored before it asks, so that no crash and no second server asks again.</param>
public sealed record ForgeEntry(DateTimeOffset AskedAt)
{
    /// <summary>When it last got an answer; null when it never has.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? AnsweredAt { get; init; }

    /// <summary>When what it knows last changed; null when it has no news yet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ChangedAt { get; init; }

    /// <summary>The newest version of a repository.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Version { get; init; }

    /// <summary>The parts of a helper script.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ScriptPart>? Parts { get; init; }

    /// <summary>Why the last question got no answer; null when it got one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }
}

/// <summary>The end of one question: a version, the parts of a script, or why there is neither.</summary>
public sealed record ForgeReply(string? Version = null, IReadOnlyList<ScriptPart>? Parts = null, string? Problem = null);

/// <summary>All that forges have said, by <see cref="ForgeQuestion.Key"/> or the address of a helper script.</summary>
public sealed record ForgeBook
{
    /// <summary>The most scripts and repositories. The helper scripts' own project has about 600 and 400.</summary>
    public const int MaxCount = 3000;

    private static readonly TimeSpan AskEvery = TimeSpan.FromDays(1);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromHours(6);
    private static readonly TimeSpan StandsFor = TimeSpan.FromDays(2);
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);

    /// <summary>The entries.</summary>
    public IReadOnlyDictionary<string, ForgeEntry> Entries { get; init; } = new Dictionary<string, ForgeEntry>();

    /// <summary>True when something may be asked: once a day, and six hours after a question without an answer.</summary>
    public bool IsDue(string key, DateTimeOffset now)
    {
        if (Entries.GetValueOrDefault(key) is not { } entry)
        {
            return true;
        }

        // A question in the future comes from a clock that was wrong.
        return (now - entry.AskedAt).Duration() >= (entry.AnsweredAt >= entry.AskedAt ? AskEvery : AfterFailure);
    }

    /// <summary>Counts the questions about GitHub's repositories in the last hour.</summary>
    public int AskedOfGitHub(DateTimeOffset now) => Entries.Count(entry =>
        entry.Key.StartsWith($"https://{ForgeQuestion.GitHub}/", StringComparison.Ordinal)
        && (now - entry.Value.AskedAt).Duration() < TimeSpan.FromHours(1));

    /// <summary>Notes that something is asked now; null when it is not due, or there is no room. What nobody asks any more goes.</summary>
    public ForgeBook? Ask(string key, DateTimeOffset now)
    {
        var entries = Entries.Where(entry => now - entry.Value.AskedAt < KeptFor).ToDictionary();
        if (!IsDue(key, now) || (entries.Count >= MaxCount && !entries.ContainsKey(key)))
        {
            return null;
        }

        entries[key] = (entries.GetValueOrDefault(key) ?? new(now)) with { AskedAt = now };
        return new() { Entries = entries };
    }

    /// <summary>Takes the end of a question. A failure leaves the last answer standing, for two days since it was given.</summary>
    public ForgeBook Take(string key, ForgeReply reply, DateTimeOffset now)
    {
        var known = Entries.GetValueOrDefault(key) ?? new(now);
        var entry = known with { Problem = reply.Problem };
        var isNews = !Stands(known, now) && reply.Problem != known.Problem;
        if (reply.Problem is null)
        {
            entry = entry with { AnsweredAt = now, Version = reply.Version, Parts = reply.Parts };
            isNews = !Stands(known, now) || reply.Version != known.Version || !(reply.Parts ?? []).SequenceEqual(known.Parts ?? []);
        }

        return new() { Entries = new Dictionary<string, ForgeEntry>(Entries) { [key] = isNews ? entry with { ChangedAt = now } : entry } };
    }

    /// <summary>Lists the questions that a helper script leads to, as far as it was read.</summary>
    public IEnumerable<ForgeQuestion> QuestionsOf(string script) =>
        (Entries.GetValueOrDefault(script)?.Parts ?? []).Select(part => part.Releases).OfType<ForgeQuestion>();

    /// <summary>Answers for the addresses of one job. What is no repository of its settings is its helper script.</summary>
    public ForgeAnswers Answers(IEnumerable<string> addresses, GuestSettings settings, DateTimeOffset now)
    {
        return new(addresses.ToDictionary(address => address, AnswerFor));

        ForgeAnswer AnswerFor(string address)
        {
            var isRepository = settings.Applications?.Any(application => application.Repository == address) is true;
            var newest = isRepository ? OfRepository(address, now) : OfScript(address, now);
            return new(newest.Value, newest.Refusal?.Message);
        }
    }

    private Outcome<IReadOnlyList<NewestVersion>> OfRepository(string repository, DateTimeOffset now)
    {
        var entry = Standing(new ForgeQuestion(repository).Key(), repository, now);
        return entry.IsRefused ? entry.Refusal : new Outcome<IReadOnlyList<NewestVersion>>([new(entry.Value.Version!)], null);
    }

    private Outcome<IReadOnlyList<NewestVersion>> OfScript(string address, DateTimeOffset now)
    {
        var script = Standing(address, "its helper script", now);
        if (script.IsRefused)
        {
            return script.Refusal;
        }

        if (script.Value.Parts is not [_, ..] parts || parts.Any(part => part is { Releases: null, Pinned: null }))
        {
            return Unknown("Its helper script does not say which releases it installs.");
        }

        var versions = new List<NewestVersion>();
        foreach (var part in parts)
        {
            var version = part.Pinned;
            if (part.Releases is { } question)
            {
                var entry = Standing(question.Key(), question.Repository, now);
                if (entry.IsRefused)
                {
                    return entry.Refusal;
                }

                version = entry.Value.Version;
            }

            versions.Add(new(version!, part.File));
        }

        return new(versions, null);
    }

    private static bool Stands(ForgeEntry entry, DateTimeOffset now) => (now - entry.AnsweredAt)?.Duration() < StandsFor;

    private static Refusal Unknown(string why) => new("newest-unknown", why);

    private Outcome<ForgeEntry> Standing(string key, string what, DateTimeOffset now)
    {
        var entry = Entries.GetValueOrDefault(key);
        if (entry is not null && Stands(entry, now))
        {
            return entry;
        }

        return Unknown(entry?.Problem ?? $"The server has not read {what} yet. It tries every few minutes.");
    }
}
