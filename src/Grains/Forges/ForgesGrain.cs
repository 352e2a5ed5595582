using NannyOrleans.Domain.Forges;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Forges;

/// <summary>What forges have said of the versions of applications. There is one, key 0. It calls no other grain.</summary>
[GrainInterfaceType("forges")]
public interface IForgesGrain : IGrainWithIntegerKey
{
    /// <summary>Reads all of it.</summary>
    [AlwaysInterleave]
    [Alias("All")]
    Task<ForgeBook> All();

    /// <inheritdoc cref="ForgeBook.Answers"/>
    [AlwaysInterleave]
    [Alias("Answers")]
    Task<ForgeAnswers> Answers(IReadOnlyList<string> addresses, GuestSettings settings);

    /// <summary>Says whether the caller may ask something now. Of all callers one a day gets a yes, which is stored by then.</summary>
    [Alias("MayAsk")]
    Task<bool> MayAsk(string key);

    /// <inheritdoc cref="ForgeBook.Take"/>
    [Alias("Take")]
    Task Take(string key, ForgeReply reply);
}

[GrainType("forges")]
internal sealed class ForgesGrain([PersistentState("forges")] IPersistentState<ForgeBook> stored, TimeProvider clock) : Grain, IForgesGrain
{
    public Task<ForgeBook> All() => Task.FromResult(stored.State);

    public Task<ForgeAnswers> Answers(IReadOnlyList<string> addresses, GuestSettings settings) =>
        Task.FromResult(stored.State.Answers(addresses, settings, clock.GetUtcNow()));

    public async Task<bool> MayAsk(string key)
    {
        if (stored.State.Ask(key, clock.GetUtcNow()) is not { } next)
        {
            return false;
        }

        await stored.Replace(next, this);
        return true;
    }

    public Task Take(string key, ForgeReply reply) => stored.Replace(stored.State.Take(key, reply, clock.GetUtcNow()), this);
}
