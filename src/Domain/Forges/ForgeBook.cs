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

    /// <summary>The parts of a helper script, as a release before <see cref="Reading"/> has read them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ScriptPart>? Parts { get; init; }

    /// <summary>What a helper script does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ScriptReading? Reading { get; init; }

    /// <summary>Before when its server wants no question at all, as its last answer has said; null for no such time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RetryAt { get; init; }

    /// <summary>Why the last question got no answer; null when it got one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }
}

/// <summary>The end of one question: a version, what a script does, or why there is neither.</summary>
public sealed record ForgeReply(string? Version = null, IReadOnlyList<ScriptPart>? Parts = null, string? Problem = null)
{
    /// <summary>See <see cref="ForgeEntry.Reading"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ScriptReading? Reading { get; init; }

    /// <summary>See <see cref="ForgeEntry.RetryAt"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RetryAt { get; init; }
}

/// <summary>All that forges have said, by <see cref="ForgeQuestion.Key"/> or the address of a helper script.</summary>
public sealed record ForgeBook
{
    /// <summary>The most scripts and repositories. The helper scripts' own project has about 760 and 600.</summary>
    public const int MaxCount = 3000;

    private const string AgentTooOld = "The agent is too old to be told what its helper script does. Upgrade it.";
    private const string NotSaid = "Its helper script does not say which releases it installs.";

    private static readonly TimeSpan ShortestPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AskEvery = TimeSpan.FromDays(1);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromHours(6);
    private static readonly TimeSpan StandsFor = TimeSpan.FromDays(2);
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);

    /// <summary>The entries.</summary>
    public IReadOnlyDictionary<string, ForgeEntry> Entries { get; init; } = new Dictionary<string, ForgeEntry>();

    /// <summary>
    /// True when something may be asked: once a day, and six hours after a question without an answer. A server whose limit is used up
    /// gets no question before the time that it has named.
    /// </summary>
    public bool IsDue(string key, DateTimeOffset now)
    {
        if (Entries.Any(other => IsPaused(other.Value, now) && ServerOf(other.Key) == ServerOf(key)))
        {
            return false;
        }

        if (Entries.GetValueOrDefault(key) is not { RetryAt: null } entry)
        {
            return true;
        }

        // An earlier release has read less of a script.
        if (entry.Parts is not null && entry.AnsweredAt >= entry.AskedAt)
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

        entries[key] = (entries.GetValueOrDefault(key) ?? new(now)) with { AskedAt = now, RetryAt = null };
        return new() { Entries = entries };
    }

    /// <summary>Takes the end of a question. A failure leaves the last answer standing, for two days since it was given.</summary>
    public ForgeBook Take(string key, ForgeReply reply, DateTimeOffset now)
    {
        var known = Entries.GetValueOrDefault(key) ?? new(now);
        var entry = known with { Problem = reply.Problem, RetryAt = reply.RetryAt is { } asked ? Bounded(asked, now) : null };
        var isNews = !Stands(known, now) && reply.Problem != known.Problem;
        if (reply.Problem is null)
        {
            entry = entry with { AnsweredAt = now, Version = reply.Version, Parts = reply.Parts, Reading = reply.Reading };
            var isSameScript = ReadingOf(entry) is not { } reading || ReadingOf(known)?.IsSameAs(reading) is true;
            isNews = !Stands(known, now) || reply.Version != known.Version || !isSameScript;
        }

        return new() { Entries = new Dictionary<string, ForgeEntry>(Entries) { [key] = isNews ? entry with { ChangedAt = now } : entry } };
    }

    /// <summary>Lists the questions that a helper script leads to, as far as it was read.</summary>
    public IEnumerable<ForgeQuestion> QuestionsOf(string script) =>
        (ReadingOf(Entries.GetValueOrDefault(script))?.ListVariants() ?? []).SelectMany(reading => reading.Parts)
            .Select(part => part.Releases).OfType<ForgeQuestion>().Distinct();

    /// <summary>Answers for the addresses of one job. What is no repository of its settings is its helper script.</summary>
    public ForgeAnswers Answers(IEnumerable<string> addresses, GuestSettings settings, DateTimeOffset now)
    {
        return new(addresses.ToDictionary(address => address, AnswerFor));

        ForgeAnswer AnswerFor(string address)
        {
            var isRepository = settings.Applications?.Any(application => application.Repository == address) is true;
            return isRepository ? OfRepository(address, now) : OfScript(address, now);
        }
    }

    private ForgeAnswer OfRepository(string repository, DateTimeOffset now)
    {
        var entry = Standing(new ForgeQuestion(repository).Key(), repository, now);
        return entry.IsRefused ? new(null, entry.Refusal.Message) : new([new(entry.Value.Version!)], null);
    }

    private ForgeAnswer OfScript(string address, DateTimeOffset now)
    {
        var script = Standing(address, "its helper script", now);
        if (script.IsRefused)
        {
            return new(null, script.Refusal.Message);
        }

        // An older silo drops the reading when it stores the book.
        if (ReadingOf(script.Value) is not { } reading)
        {
            return new(null, NotSaid);
        }

        var answer = OfReading(reading, hasFacts: script.Value.Reading is not null, now);
        return answer with
        {
            BySystem = reading.BySystem?.ToDictionary(system => system.Key, system => OfReading(system.Value, hasFacts: true, now)),
        };
    }

    private ForgeAnswer OfReading(ScriptReading reading, bool hasFacts, DateTimeOffset now)
    {
        var parts = new List<HelperPart>();
        string? problem = null;
        foreach (var part in reading.Parts)
        {
            if (part.IsAskedInGuest())
            {
                parts.Add(new(part.File, part.PlaceOfVersion()));
                continue;
            }

            var newest = NewestOf(part, now);
            problem ??= newest.Refusal?.Message;
            parts.Add(new(part.File, part.PlaceOfVersion(), newest.Value, part.Directory));
        }

        var answer = new ForgeAnswer(null, null);
        if (hasFacts)
        {
            answer = answer with
            {
                Script = new(reading.Way, parts, reading.Extras, reading.Note) { SessionCommand = reading.SessionCommand },
                Repository = reading.Parts.Select(part => part.Releases).OfType<ForgeQuestion>().FirstOrDefault()?.Repository,
            };
        }

        // An older agent only passes on the versions of files in /root, and takes the first for the application's.
        var isPlain = reading is { Way: HelperWay.Releases, Extras: [], Parts: [_, ..] } && reading.Parts.All(part => part.Place is null);
        if (problem is null && isPlain)
        {
            return answer with { Newest = [.. parts.Select(part => new NewestVersion(part.Newest!, part.Name))] };
        }

        var isFollowed = hasFacts && reading.Way is not HelperWay.NotFollowed;
        return answer with { WhyNoNewest = problem ?? (isFollowed ? AgentTooOld : NotSaid) };
    }

    private Outcome<string> NewestOf(ScriptPart part, DateTimeOffset now)
    {
        if (part.Releases is not { } question)
        {
            return part.Pinned is null ? Unknown(NotSaid) : new Outcome<string>(part.Pinned, null);
        }

        var entry = Standing(question.Key(), question.Repository, now);
        return new(entry.Value?.Version, entry.Refusal);
    }

    private static ScriptReading? ReadingOf(ForgeEntry? entry) =>
        entry?.Reading ?? (entry?.Parts is { } parts ? new(HelperWay.Releases, parts, []) : null);

    // A time that is further away than any pause comes from a clock that was wrong.
    private static bool IsPaused(ForgeEntry entry, DateTimeOffset now) => entry.RetryAt > now && entry.RetryAt <= now + AskEvery;

    private static DateTimeOffset Bounded(DateTimeOffset retryAt, DateTimeOffset now) =>
        now + TimeSpan.FromTicks(Math.Clamp((retryAt - now).Ticks, ShortestPause.Ticks, AskEvery.Ticks));

    private static string ServerOf(string key) => HelperScript.RawAddress(key).Split('/').ElementAtOrDefault(2) ?? key;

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
