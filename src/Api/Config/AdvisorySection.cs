using System.Text.Json.Nodes;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.Advisories;

namespace NannyOrleans.Api.Config;

/// <summary>The switch for the download of advisories. It is in a document while it is on. Feeds are data, and are in none.</summary>
internal sealed class AdvisorySection(Draft draft) : Section(draft)
{
    private const string Key = "advisories";
    private const string Audited = "put-advisories";

    public override string Name => "advisories";

    public override string Kind => "setting";

    public override Permissions ReadWith => Permissions.Administer;

    protected override Dictionary<string, Type> Shape { get; } = new() { ["download"] = typeof(bool) };

    public override Task<List<Thing>> Stored() => Task.FromResult<List<Thing>>(Draft.Stored.Advisories.Download ? [ThingOf(true)] : []);

    public override Task Identify(IReadOnlyList<Entry> entries)
    {
        foreach (var entry in entries)
        {
            entry.Key = Key;
        }

        return Task.CompletedTask;
    }

    public override Task<Step?> Put(Entry entry, Thing? before)
    {
        var isOn = entry.Fields["download"]?.GetValue<bool>() is true;
        var isSame = isOn == Draft.Stored.Advisories.Download;
        return Task.FromResult(isSame ? null : Change(ThingOf(!isOn), ThingOf(isOn), Audited, () => Write(isOn)));
    }

    public override Step? Remove(Thing thing, Entry errors) => Removal(thing, Audited, () => Write(false));

    private static Thing ThingOf(bool isOn) => new(Key, new JsonObject { ["download"] = isOn });

    private async Task<Refusal?> Write(bool isOn)
    {
        await Draft.Grains.GetGrain<IAdvisoriesGrain>(0).SetDownload(isOn);
        return null;
    }
}
