using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Settings;

/// <summary>
/// Finds the offers to an installation, and decides what accepting each one sets. What a user has set for a guest, a group or all is
/// never asked about, and never changed.
/// </summary>
public sealed class Coverage
{
    /// <summary>The name of the schedule for nightly security updates.</summary>
    public const string NightlyName = "security";

    /// <summary>The name of the schedule for the guests' reboots.</summary>
    public const string RebootsName = "restarts";

    private const int MostNamed = 5;

    private readonly IReadOnlyDictionary<string, GuestSettings>? scopes;
    private readonly ScheduleBook book;
    private readonly FleetMember[] guests;
    private readonly Dictionary<string, HashSet<string>> guestsBySchedule;
    private readonly FleetMember[] vms;
    private readonly FoundSource[] sources;
    private readonly FleetMember[] servers;

    /// <summary>Looks at a fleet.</summary>
    /// <param name="fleet">All machines.</param>
    /// <param name="scopes">The guest settings by scope; null for none.</param>
    /// <param name="book">The schedules, and the earlier answers.</param>
    /// <param name="isServer">Recognises the guest that the server runs in; null when there is none.</param>
    public Coverage(
        IReadOnlyList<FleetMember> fleet, IReadOnlyDictionary<string, GuestSettings>? scopes, ScheduleBook book,
        Func<Target, bool>? isServer = null)
    {
        this.scopes = scopes;
        this.book = book;
        var managed = fleet.Where(member => member.Guest is not null && member.Target.Policy is not UpdatePolicy.Ignored);
        guests = [.. managed.OrderBy(member => member.Name, StringComparer.Ordinal)];
        guestsBySchedule = book.Schedules.Where(schedule => schedule.Action is ScheduleAction.PatchGuests).ToDictionary(
            schedule => schedule.Name, schedule => RunTargets.Chosen(schedule, guests).Select(member => member.Target.Id).ToHashSet());
        vms = [.. guests.Where(IsUndecidedVm)];
        var ofKinds = FoundSources.Kinds.Select(kind => new FoundSource(kind, [.. guests.Where(member => IsLeftOut(member, kind))]));
        sources = [.. ofKinds.Where(source => source.Guests is not [])];

        // After a yes, a schedule without the option is a person's choice.
        var undecided = book.Schedules.Where(schedule => schedule is { RebootsOldCode: true, RebootsServer: null }).ToArray();
        var mayAsk = undecided is not [] && AnswerTo(OfferNames.ServerReboot) is not true;
        servers = [.. guests.Where(member => mayAsk && isServer?.Invoke(member.Target) is true)];
        SkippingServer = [.. undecided.Where(schedule => RunTargets.Chosen(schedule, servers).Any())];
    }

    /// <summary>The schedules that select the server's own guest but skip its reboot, which a yes allows.</summary>
    public IReadOnlyList<Schedule> SkippingServer { get; }

    /// <summary>The repeating rolling updates that have not decided about old kernels, which a yes has them remove.</summary>
    public IReadOnlyList<Schedule> KeepingKernels => ListUndecided(OfferNames.OldKernels, ScheduleSwitch.RemoveOldKernels);

    /// <summary>The same for a new kernel that turns out to be bad.</summary>
    public IReadOnlyList<Schedule> KeepingBadKernels => ListUndecided(OfferNames.BadKernels, ScheduleSwitch.RemoveBadKernels);

    /// <summary>The only schedule that upgrades nodes, if a yes would add Debian's nightly fixes for them; else null.</summary>
    public Schedule? LackingNodeSecurity
    {
        get
        {
            var isDecided = AnswerTo(OfferNames.NodeSecurity) is true
                || book.Schedules.Any(schedule => schedule.InstallsDebianFixes || schedule.Name is NightlyNodeRuns.Name);
            var upgrades = book.Schedules.Where(UpgradesNodes).ToArray();
            return !isDecided && upgrades is [{ Enabled: true } only] && HasGaps(only) ? only : null;
        }
    }

    /// <summary>
    /// The schedule whose guests get nightly security updates after a yes; null if there is none. Several schedules for guests, or one
    /// that needs approval, are somebody's own design.
    /// </summary>
    public Schedule? LackingNightly
    {
        get
        {
            if (AnswerTo(OfferNames.Nightly) is true || book.Find(NightlyName) is not null
                || book.Schedules.Where(schedule => schedule.Action is ScheduleAction.PatchGuests).ToArray() is not [var only])
            {
                return null;
            }

            return only is { Enabled: true, ApprovalLead: null } && InstallsAllUpdates(only) && HasGaps(only) ? only : null;
        }
    }

    /// <summary>The only weekly schedule for guests and one of its starts, if a yes would add reboots after it; else null.</summary>
    public (Schedule Weekly, DateTimeOffset Start)? LackingReboots
    {
        get
        {
            var isDecided = AnswerTo(OfferNames.GuestReboots) is true || book.Find(RebootsName) is not null
                || book.Schedules.Any(schedule => schedule.Action is ScheduleAction.Reboot && OneTime.Parse(schedule.When) is null);
            if (isDecided || book.Schedules.Where(InstallsAllUpdates).ToArray() is not [{ Enabled: true, ApprovalLead: null } only])
            {
                return null;
            }

            return WeeklyTimes.FindStart(only.When, Zones.FindStored(only.TimeZone), only.ChangedAt) is { } start ? (only, start) : null;
        }
    }

    /// <summary>The default rule for problems; null when it was deleted or doesn't matter.</summary>
    public NotificationRule? ProblemsRule { get; init; }

    /// <summary>The protections by scope; null when they don't matter.</summary>
    public IReadOnlyDictionary<string, Protection>? Protections { get; init; }

    /// <summary>True when updates are protected, but nobody has decided about reverts, which a yes turns on for all machines.</summary>
    public bool LacksReverts => Protections is not null && AnswerTo(OfferNames.Revert) is not true
        && Protections.Values.Any(protection => protection.Saves()) && Protections.Values.All(protection => protection.Revert is null);

    /// <summary>True when bad updates can be undone, but nobody has decided about blocking their versions in the guests.</summary>
    public bool LacksVersionBlocks => Protections is not null && AnswerTo(OfferNames.BlockBadVersions) is not true
        && Protections.Values.Any(protection => protection.Saves() || protection.Revert is true)
        && Protections.Values.All(protection => protection.BlockBadVersions is null);

    /// <summary>True when guests get snapshots, but nobody has decided about isolating them.</summary>
    public bool LacksIsolation => Protections is not null && AnswerTo(OfferNames.Isolate) is not true
        && Protections.Values.Any(protection => protection.Method is ProtectionMethod.Snapshot or ProtectionMethod.SnapshotOrBackup)
        && Protections.GetValueOrDefault(ProtectionScopes.Default)?.Isolate is null;

    /// <summary>The offers that apply and are not accepted yet, including the declined ones.</summary>
    public IReadOnlyList<Offer> Offers =>
        field ??= [.. FindOffers().Select(offer => offer with { IsDeclined = AnswerTo(offer.Name) is false })];

    /// <summary>The offers that a request without names answers.</summary>
    public IReadOnlyList<Offer> UnnamedOffers => [.. Offers.Where(offer => OfferNames.Unnamed.Contains(offer.Name))];

    /// <summary>What <see cref="UnnamedOffers"/> apply to, such as <c>1 VM, 1 helper script</c>; null when there are none.</summary>
    public string? Found => UnnamedOffers.Count is 0 ? null : string.Join(", ", UnnamedOffers.Select(offer => offer.Found));

    /// <summary>True when one of <see cref="UnnamedOffers"/> has no answer.</summary>
    public bool IsOpen => UnnamedOffers.Any(offer => !offer.IsDeclined);

    /// <summary>The sources of a new schedule for all guests: packages, and those that a person has said yes to.</summary>
    public static string[] AgreedSources(ScheduleBook book)
    {
        var agreed = FoundSources.Kinds.Select(kind => kind.Name).Where(name => book.Answers?.GetValueOrDefault(name) is true);
        return [SourceName.Packages, .. agreed];
    }

    /// <summary>The guest settings that some accepted offers store, by scope. It only fills fields that no scope of a guest has.</summary>
    public Dictionary<string, GuestSettings> SettingsOfYes(IReadOnlyCollection<string> accepted)
    {
        var changed = new Dictionary<string, GuestSettings>();
        if (vms is not [] && accepted.Contains(OfferNames.Vms))
        {
            changed[ProtectionScopes.Default] = Stored(ProtectionScopes.Default) with { GuestAgent = GuestAgentUse.Updates };
        }

        var withCommands = sources.Where(source => source.Kind.NeedsCommands && accepted.Contains(source.Kind.Name));
        foreach (var member in withCommands.SelectMany(source => source.Guests))
        {
            var scope = GuestScopes.Own(member.Target)[0];
            var merged = SettingsOf(member);
            var own = Stored(scope);
            var next = own with
            {
                AllowCommands = merged.AllowCommands is null ? true : own.AllowCommands,
                AskForges = merged.AskForges is null ? true : own.AskForges,
            };
            if (next != own)
            {
                changed[scope] = next;
            }
        }

        return changed;
    }

    /// <summary>The schedules that some accepted offers add sources to, each with all its sources.</summary>
    public IEnumerable<(Schedule Schedule, string[] Sources)> SchedulesOfYes(IReadOnlyCollection<string> accepted)
    {
        foreach (var schedule in book.Schedules.Where(InstallsAllUpdates))
        {
            var own = schedule.Patch.SourceNames();
            var added = sources.Where(source => source.Guests.Any(member => Selects(schedule, member)))
                .Select(source => source.Kind.Name).Intersect(accepted).Except(own).ToArray();
            if (added is not [])
            {
                yield return (schedule, [.. own, .. added]);
            }
        }
    }

    /// <summary>Names the hosts, and VMs with an agent, that refuse a helper script which is allowed or asked about.</summary>
    public string[] AgentsWithoutCommands()
    {
        var kind = UpdateSourceList.OfGuestSettings;
        var isDeclined = AnswerTo(kind.Name) is false;
        var wanted = guests.Where(member => FoundSources.Count(member, kind) > 0 && (SettingsOf(member).AllowCommands ?? !isDeclined));
        var refusing = wanted.Select(member => member.Target.Node).Where(node => node.Means is not { RunsUpdateCommands: true });
        return [.. refusing.Select(node => node.Hostname ?? node.Name.Value).Distinct().Order(StringComparer.Ordinal)];
    }

    // A schedule for a part of the updates, for one time, or behind a ring is somebody's careful work.
    private static bool InstallsAllUpdates(Schedule schedule) =>
        schedule is { Action: ScheduleAction.PatchGuests, Patch.SecurityOnly: false, IsExploitedOnly: false, Follows: null }
        && schedule.Patch.SourceNames().Contains(SourceName.Packages)
        && OneTime.Parse(schedule.When) is null;

    private static bool UpgradesNodes(Schedule schedule) =>
        schedule is { Action: ScheduleAction.Campaign, Campaign.Mode: PatchMode.Apply, IsExploitedOnly: false, InstallsDebianFixes: false }
        && OneTime.Parse(schedule.When) is null;

    private static bool HasGaps(Schedule schedule) =>
        schedule.WindowsAfter(schedule.ChangedAt).Take(2).ToArray() is [var first, var second]
        && second.Start - first.Start > TimeSpan.FromDays(2);

    private static bool IsPrivileged(FleetMember member) => member.Target.Guest is { Type: GuestType.Lxc, Seen.Unprivileged: false };

    private static string Names(FleetMember[] members) =>
        Wording.AndMore(string.Join(", ", members.Take(MostNamed).Select(member => member.Name)), members.Length - MostNamed);

    private static IEnumerable<string> Explain(FoundSource source)
    {
        if (source.Kind.AsksRegistries)
        {
            yield return $"{source.Kind.Title} are pulled from their registries, such as Docker Hub, and their containers are restarted: "
                + $"in {Names(source.Guests)}, and in each later guest.";
        }

        if (!source.Kind.NeedsCommands)
        {
            yield break;
        }

        yield return $"The community's helper scripts are downloaded and run as root in {Names(source.Guests)}. Nobody has signed or "
            + "checked them. For new versions, the server asks GitHub or the application's forge, and the guest may ask npm or PyPI.";
        var privileged = source.Guests.Where(IsPrivileged).ToArray();
        if (privileged.Length > 0)
        {
            yield return $"In a privileged container, a script can take over the host: {Names(privileged)}.";
        }
    }

    private Schedule[] ListUndecided(string offer, ScheduleSwitch option) =>
        AnswerTo(offer) is true ? [] : [.. book.Schedules.Where(schedule => UpgradesNodes(schedule) && option.Read(schedule) is null)];

    private IEnumerable<Offer> FindOffers()
    {
        if (vms.Length > 0)
        {
            var count = Wording.Count(vms.Length, "VM");
            var allows = $"Hosts run updates as root in Linux VMs, through their QEMU guest agents: {Names(vms)}, and each later VM.";
            yield return new(OfferNames.Vms, $"Update {count}", count, [allows]);
        }

        foreach (var source in sources)
        {
            var count = Wording.Count(source.Guests.Sum(member => FoundSources.Count(member, source.Kind)), source.Kind.FoundNoun!);
            var verb = source.Kind.NeedsCommands ? "Run" : "Update";
            yield return new(source.Kind.Name, $"{verb} {count}", count, [.. Explain(source)]);
        }

        if (SkippingServer.Count > 0)
        {
            var allows = SkippingServer.Select(schedule =>
                $"The schedule {schedule.Name} also reboots {Names(servers)}, which the server runs in, when it uses outdated "
                + "libraries. That guest goes last, and the dashboard is unavailable until it has booted.");
            yield return new(
                OfferNames.ServerReboot, "Reboot the server's own guest", "1 NannyOrleans server (reboot after updates)", [.. allows]);
        }

        if (LacksReverts)
        {
            const string Allows = "Before each update, the machine downloads or rebuilds the installed versions and keeps them for a few "
                + "days. If the update breaks a service, that service is restarted, and the packages at fault are reverted without losing "
                + "data.";
            yield return new(OfferNames.Revert, "Revert bad updates", "all machines (revert of bad updates)", [Allows]);
        }

        if (LacksVersionBlocks)
        {
            const string Allows = "After a revert or rollback, a guest that has unattended-upgrades gets a pin in /etc/apt/preferences.d, "
                + "so that apt skips the bad version. Later versions are installed as usual.";
            yield return new(
                OfferNames.BlockBadVersions, "Block bad versions in unattended-upgrades", "all guests (block of bad versions)", [Allows]);
        }

        if (ListIgnoredBlacklists() is [_, ..] withBlacklist)
        {
            var allows = $"The packages in Unattended-Upgrade::Package-Blacklist are held in {Names(withBlacklist)}, and in each later "
                + "guest. They get no updates, not even security fixes, until you remove them from that list. It needs a current agent.";
            var found = $"{Wording.Count(withBlacklist.Length, "guest")} (exclusions in unattended-upgrades)";
            yield return new(OfferNames.HoldBlacklisted, "Hold what unattended-upgrades excludes", found, [allows]);
        }

        if (LacksIsolation)
        {
            const string Allows = "While a vendor's package, an image or a helper script brings a new version, the guest is cut off from "
                + "its clients, and all its applications are restarted once to save their data. A bad version is then rolled back together "
                + "with its data. Guests that others can't do without, such as DNS servers, are still updated live.";
            yield return new(OfferNames.Isolate, "Isolate application updates", "all guests (isolated application updates)", [Allows]);
        }

        if (KeepingKernels.Count > 0)
        {
            var allows = KeepingKernels.Select(schedule =>
                $"The schedule {schedule.Name} removes the kernels that apt no longer needs and that are older than the running one.");
            yield return new(OfferNames.OldKernels, "Remove old kernels", "all nodes (removal of old kernels)", [.. allows]);
        }

        if (KeepingBadKernels.Count > 0)
        {
            var allows = KeepingBadKernels.Select(schedule =>
                $"The schedule {schedule.Name} removes and holds a kernel that it has just added, if that can't be configured or fails its "
                + "trial boot. It never removes the running kernel. If it covers a whole cluster, your own updates there do the same.");
            yield return new(OfferNames.BadKernels, "Remove bad new kernels", "all nodes (removal of bad kernels)", [.. allows]);
        }

        if (LackingNightly is { } weekly)
        {
            var allows = $"A new schedule, {NightlyName}, installs security updates every night on the guests of {weekly.Name}, two hours "
                + "before its time of day. It reboots nothing and keeps the weekly snapshots. A guest without snapshots is backed up "
                + "on each night with something to install.";
            yield return new(
                OfferNames.Nightly, "Install security updates every night", "all guests (security updates every night)", [allows]);
        }

        if (LackingNodeSecurity is { } monthly)
        {
            const string Title = "Install Debian's security fixes on nodes every night";
            var allows = $"A new schedule, {NightlyNodeRuns.Name}, installs them on the nodes of {monthly.Name} without an approval, four "
                + "hours before its time of day. It changes no Proxmox package and reboots nothing. "
                + "Proxmox documents only full upgrades.";
            yield return new(OfferNames.NodeSecurity, Title, "all nodes (Debian's security fixes every night)", [allows]);
        }

        if (LackingReboots is var (updates, start))
        {
            var server = OfferNames.IsDeclined(OfferNames.ServerReboot, book) ? null : " The guest that runs NannyOrleans goes last.";
            var allows = $"A new schedule, {RebootsName}, reboots the guests of {updates.Name} an hour after it starts, if an update needs "
                + $"that and all their services will come back. Each is down while it boots.{server}";
            var title = $"Reboot guests on {start.AddHours(1).DayOfWeek}s when needed";
            yield return new(OfferNames.GuestReboots, title, "all guests (weekly reboots when needed)", [allows]);
        }

        if (ProblemsRule is { Digest: null, Quiet: null } && AnswerTo(OfferNames.Quiet) is not true)
        {
            const string Allows = $"The rule {AlertSettings.ProblemsRule} no longer sends repairs, failures that are retried or that you "
                + "have watched, or high load, and sends \"Resolved\" only after an outage. This includes its webhooks. The dashboard and "
                + "the digest still list them.";
            yield return new(
                OfferNames.Quiet, "Notify only when something is down or needs a decision", "all targets (fewer notifications)", [Allows]);
        }
    }

    private FleetMember[] ListIgnoredBlacklists()
    {
        if (Protections is null || AnswerTo(OfferNames.HoldBlacklisted) is true)
        {
            return [];
        }

        return [.. guests.Where(member => HasBlacklist(member.Target) && !IsDecided(member))];

        static bool HasBlacklist(Target guest) => (guest.Guest?.Updates ?? guest.Node.Updates).Patches?.HasPackageBlacklist is true;

        bool IsDecided(FleetMember member) =>
            ProtectionScopes.ResolveSwitch(Protections, member.Target, member.Groups, protection => protection.HoldBlacklisted) is not null;
    }

    private bool IsUndecidedVm(FleetMember member)
    {
        if (member.Target.Guest is not { Type: GuestType.Qemu, Agent: null } vm)
        {
            return false;
        }

        var canBeReached = vm.Seen.QemuAgent is not false && GuestAgents.Uncovered(vm) is null;
        return canBeReached && GuestAgents.UseOf(vm) is GuestAgentUse.Off && SettingsOf(member).GuestAgent is null;
    }

    private bool IsLeftOut(FleetMember member, UpdateSourceKind kind)
    {
        if (FoundSources.Count(member, kind) is 0)
        {
            return false;
        }

        // Commands are allowed guest by guest, so an earlier yes does not reach a new one.
        if (kind.NeedsCommands && SettingsOf(member).AllowCommands is var allows and not true)
        {
            return allows is null;
        }

        // After a yes, a schedule without the source is a person's choice.
        return AnswerTo(kind.Name) is not true
            && !book.Schedules.Any(schedule => Selects(schedule, member) && schedule.Patch.SourceNames().Contains(kind.Name));
    }

    private bool Selects(Schedule schedule, FleetMember member) =>
        guestsBySchedule.GetValueOrDefault(schedule.Name)?.Contains(member.Target.Id) is true;

    private bool? AnswerTo(string key) => book.Answers is { } answers && answers.TryGetValue(key, out var answer) ? answer : null;

    private GuestSettings SettingsOf(FleetMember member) => GuestScopes.Of(scopes, member.Target, member.Groups);

    private GuestSettings Stored(string scope) => scopes?.GetValueOrDefault(scope) ?? new();

    private sealed record FoundSource(UpdateSourceKind Kind, FleetMember[] Guests);
}
