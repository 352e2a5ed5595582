using NannyOrleans.Api.Protections;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;

namespace NannyOrleans.Api.Config;

/// <summary>The guest settings of a document. Their commands are in it in plain text, and never in the audit log.</summary>
internal sealed class GuestSettingsSection(Draft draft) : ScopeSection(draft)
{
    public override string Name => "guest_settings";

    public override string Kind => "guest setting";

    public override Permissions ReadWith => Permissions.Administer;

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<GuestSettings>("scope", "machine", "cluster");

    private IReadOnlyDictionary<string, GuestSettings> Kept => Draft.Stored.Groups.GuestSettings ?? new Dictionary<string, GuestSettings>();

    public override Task<List<Thing>> Stored() => Task.FromResult(Kept.Select(scope => ThingOf(scope.Key, scope.Value)).ToList());

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var scope = entry.Key!;
        var settings = GuestSettingsChecks.Read(entry.As<GuestSettings>(), scope, entry.Errors);
        var step = Change(before, ThingOf(scope, settings), "put-guest-settings", () => Grain().SetGuestSettings(scope, settings));
        if (entry.IsWrong || step is null || (before is null && settings.IsEmpty))
        {
            return null;
        }

        var judged = await Planned.JudgeGuestSettings(scope, Draft.Names.WithId(scope), settings, Draft.Grains, entry.Errors);
        if (entry.IsWrong || !entry.Passes(judged, out var next))
        {
            return null;
        }

        if (settings.AllowCommands is true && Kept.GetValueOrDefault(scope)?.AllowCommands is not true)
        {
            entry.Warnings.Add("This lets helper scripts and your commands run as root there. Nobody has signed or checked them.");
        }

        if (settings.AskRegistries is null && Kept.GetValueOrDefault(scope)?.AskRegistries is false)
        {
            entry.Warnings.Add("Without ask_registries: false, registries are asked again there, unless a wider scope says no.");
        }

        Planned = next;
        return step with { AuditDetail = Changes(scope, settings) };
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        var (removed, kept) = SplitPruned<GuestSettings>(thing);
        Planned = Planned.WithGuestSettings(thing.Key, kept).Value!;
        var step = Removal(removed, "delete-guest-settings", () => Grain().SetGuestSettings(thing.Key, kept ?? new()));
        return step with { AuditDetail = Changes(thing.Key, kept ?? new()) };
    }

    protected override Task<string?> ScopeOf(Entry entry, string machine)
    {
        // The settings of a machine that is gone are exported with its id.
        if (!ProtectionScopes.IsWide(machine) && Kept.ContainsKey(machine))
        {
            return Task.FromResult<string?>(machine);
        }

        if (Draft.Names.Find(entry) is not { } target)
        {
            return Task.FromResult<string?>(null);
        }

        if (GuestSettingsChecks.Refused(target) is { } refusal)
        {
            entry.Errors["machine"] = [refusal.Message];
            return Task.FromResult<string?>(null);
        }

        return Task.FromResult<string?>(GuestScopes.Own(target)[0]);
    }

    private string Changes(string scope, GuestSettings settings) =>
        string.Join("; ", GuestSettingsChanges.Of(Kept.GetValueOrDefault(scope) ?? new(), settings));
}
