using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Notifications;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Config;

/// <summary>The notification targets of a document. Their secrets are compared by marks, and never leave the grain.</summary>
internal sealed class TargetSection(Draft draft) : Section(draft)
{
    private readonly Dictionary<string, Dictionary<string, string>> storedMarks = [];

    public override string Name => "targets";

    public override string Kind => "target";

    public override int? Most => AlertSettings.MaxCount;

    public override Permissions ReadWith => Permissions.Administer;

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<NotificationTarget>("name");

    private AlertSettings Planned
    {
        get => Draft.Planned.Alerts;
        set => Draft.Planned = Draft.Planned with { Alerts = value };
    }

    public override async Task<List<Thing>> Stored()
    {
        var things = new List<Thing>();
        foreach (var (name, target) in Draft.Stored.Alerts.Targets)
        {
            storedMarks[name] = await Draft.Grains.Alerting().MarkSecrets(target);
            things.Add(ThingOf(name, target, storedMarks[name]));
        }

        return things;
    }

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var name = entry.Key!;
        var sent = entry.As<NotificationTarget>();
        var unset = Fields.Secrets.Where(field => Fields.UnsetVariable(entry.Text(field)) is not null).ToArray();
        sent = sent with { Url = unset.Contains("url") ? null : sent.Url, Secret = unset.Contains("secret") ? null : sent.Secret };

        // A file is the whole target: a line that is removed from it removes the field.
        sent = sent with
        {
            CaCertificate = sent.CaCertificate ?? string.Empty,
            Fingerprint = sent.Fingerprint ?? string.Empty,
            Topic = sent.Topic ?? string.Empty,
            Helo = sent.Helo ?? string.Empty,
        };

        // The links in messages must not change because the file is applied through another address.
        var dashboard = Draft.Stored.Alerts.Targets.GetValueOrDefault(name)?.Shown.Dashboard ?? Draft.Dashboard;
        var target = await entry.Errors.ReadTarget(name, sent, dashboard, Draft.Grains);
        if (entry.IsRefused(await Draft.Grains.RefusedByOlderRelease(target)))
        {
            return null;
        }

        var made = await Draft.Grains.Alerting().DraftTarget(name, target);
        var known = storedMarks.GetValueOrDefault(name) ?? [];
        if (made.IsRefused)
        {
            await NoteProblems(entry, target, made.Refusal);
            NoteUnset(entry, unset.Where(field => !known.ContainsKey(field) || entry.Errors.ContainsKey(field)), known);
            return null;
        }

        var marks = await Draft.Grains.Alerting().MarkSecrets(made.Value);
        NoteUnset(entry, unset.Where(field => !marks.ContainsKey(field)), known);
        var secrets = Fields.Secrets
            .Select(field => Fields.SecretDifference(field, known.GetValueOrDefault(field), marks.GetValueOrDefault(field)));
        var after = ThingOf(name, made.Value, marks);
        var step = Change(before, after, "put-target", () => Draft.Grains.Alerting().PutTarget(name, target), [.. secrets]);
        var next = With(name, made.Value);
        if (entry.IsWrong || step is null || entry.IsRefused(next.TooMany()))
        {
            return null;
        }

        if (PastedTarget.Notice(target) is { } understood)
        {
            entry.Warnings.Add(understood);
        }

        Planned = next;
        return step.WithDigests(before, after);
    }

    public override void StandIn(string key) => Planned = With(key, new(string.Empty, new(), null, string.Empty, 0));

    // A rule that names no target sends to all of them.
    public override bool ServesKeptSchedule(Thing thing) =>
        Planned.Rules.Values.Any(rule => rule.Targets?.Contains(thing.Key) ?? !Draft.File.ListEntries(Name).Any());

    public override Step? Remove(Thing thing, Entry errors)
    {
        if (Planned.Rules.FirstOrDefault(rule => rule.Value.Targets?.Contains(thing.Key) is true).Key is { } user)
        {
            errors.IsRefused(new Refusal("in-use", $"Rule {user} uses it. Change that, or add the target to the file."));
            return null;
        }

        return Removal(thing, "delete-target", () => Draft.Grains.Alerting().PutTarget(thing.Key, null)).WithDigests(thing, after: null);
    }

    private static void NoteUnset(Entry entry, IEnumerable<string> lacking, Dictionary<string, string> known)
    {
        foreach (var field in lacking.ToArray())
        {
            var cause = known.ContainsKey(field)
                ? "The target's kind, address, encryption or certificate changes, and a stored secret is never sent to another one."
                : "The server does not have it yet.";
            entry.Errors[field] = [$"{cause} Set the variable {Fields.UnsetVariable(entry.Text(field))}."];
        }
    }

    // A target names one wrong field at a time, so it is asked again without that one. Without an address the others mean nothing.
    private async Task NoteProblems(Entry entry, NotificationTarget target, Refusal? wrong)
    {
        var rest = Fields.Of([], target);
        while (wrong is not null && entry.Errors.TryAdd(wrong.Code, [wrong.Message]) && wrong.Code is not ("url" or "server" or "secret"))
        {
            rest.Remove(wrong.Code);
            wrong = (await Draft.Grains.Alerting().DraftTarget(entry.Key!, rest.Deserialize<NotificationTarget>(Fields.Json)!)).Refusal;
        }
    }

    private AlertSettings With(string name, StoredTarget target) =>
        Planned with { Targets = new Dictionary<string, StoredTarget>(Planned.Targets) { [name] = target } };

    private Thing ThingOf(string name, StoredTarget target, Dictionary<string, string> marks)
    {
        var shown = target.Shown with
        {
            Url = marks.ContainsKey("url") ? Fields.Variable(Kind, name, "url") : null,
            Secret = marks.ContainsKey("secret") ? Fields.Variable(Kind, name, "secret") : null,
            To = target.Shown is { Kind: "proxmox", To: { } cluster } ? Draft.Names.Cluster(cluster) : target.Shown.To,
        };
        return new(name, Fields.Of(new JsonObject { ["name"] = name }, shown).Without(new() { ["dashboard"] = Draft.Dashboard }));
    }
}
