using System.Collections.Concurrent;
using NannyOrleans.Grains.Advisories;

namespace NannyOrleans.Grains.Tests;

/// <summary>Lists of installed packages in memory.</summary>
internal sealed class RecordingLists : IPackageLists
{
    private readonly ConcurrentDictionary<string, string> texts = [];

    public Task<IReadOnlyDictionary<string, string>> Read(IReadOnlyCollection<string> ids) =>
        Task.FromResult<IReadOnlyDictionary<string, string>>(texts.Where(list => ids.Contains(list.Key)).ToDictionary());

    public Task<bool> Renew(string id) => Task.FromResult(texts.ContainsKey(id));

    public Task Add(string id, string text) => Task.FromResult(texts.TryAdd(id, text));
}
