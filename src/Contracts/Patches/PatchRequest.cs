using System.ComponentModel.DataAnnotations;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Contracts.Patches;

/// <summary>What <c>POST /api/patches</c> takes.</summary>
/// <param name="AgentId">The host, guest or machine, by its id or any short form of it.</param>
/// <param name="Mode"><c>dry-run</c> or <c>apply</c>.</param>
public sealed record PatchRequest(string? AgentId = null, [property: Required] string? Mode = null) : IAudited
{
    string? IAudited.AuditTarget => AgentId?.Trim() ?? (AgentIds is { } ids ? $"{ids.Count} targets" : Filter);

    /// <summary>The longest that anything may run or wait, in seconds.</summary>
    internal const int MaxSeconds = 86400;

    /// <summary>What is wrong with an exclusion that is no valid <see cref="PackagePattern"/>.</summary>
    internal const string WrongPattern = "It must be a package name, or a glob with *, of letters, digits and + - . _ @ : at most 128 long.";

    /// <summary>Instead of <c>agent_id</c>: many targets, by their ids or any short forms of them.</summary>
    public IReadOnlyList<string?>? AgentIds { get; init; }

    /// <summary>Instead of <c>agent_id</c>: all that a filter of <c>GET /api/agents</c> selects.</summary>
    public string? Filter { get; init; }

    /// <summary>Whether it is for many targets.</summary>
    internal bool IsBatch => AgentIds is not null || Filter is not null;

    private const int MostPlans = 10;

    private bool exclusionsGiven;

    /// <summary>
    /// Packages to leave as they are: names, or globs with <c>*</c>. Absent: those of the plan, or none. Null is refused: a script that
    /// found no list to exclude did not mean "upgrade everything".
    /// </summary>
    public IReadOnlyList<string?>? Exclusions
    {
        get;
        init
        {
            field = value;
            exclusionsGiven = true;
        }
    }

    /// <summary>Only these packages, by name, and what they need. Absent: as the plan, or all.</summary>
    public IReadOnlyList<string?>? Packages { get; init; }

    /// <summary>With <c>dry-run</c>: look for <c>packages</c> that the last check does not list, in place of <c>not-pending</c>.</summary>
    public bool AskRepositories { get; init; }

    /// <summary>When a batch starts, within 30 days. A target that can't begin within four hours after that is left alone.</summary>
    public string? StartAt { get; init; }

    /// <summary>
    /// The source of the updates. Absent: as the plan, or <c>packages</c>. <c>release</c> is the next release of a container's Debian.
    /// </summary>
    public string? Source { get; init; }

    /// <summary>
    /// Instead of <c>source</c>: several, such as <c>packages</c> and <c>compose</c>, or <c>applications</c> or <c>all</c>. Each machine
    /// gets a task for each of them that it has, packages first.
    /// </summary>
    public IReadOnlyList<string?>? Sources { get; init; }

    /// <summary>Only security updates. Absent: as the plan, or all.</summary>
    public bool? SecurityOnly { get; init; }

    /// <summary>Also remove what nothing needs any more. Absent: as the plan, or not.</summary>
    public bool? Autoremove { get; init; }

    /// <summary>Whether a stopped container is started for it and stopped again. Without it a stopped one is left alone.</summary>
    public bool StartStopped { get; init; }

    /// <summary>
    /// Whether the services that run old code are restarted after the installation; never on a Proxmox VE host. Absent: as the plan,
    /// or only if a group of the target or the machine's needrestart asks for it. <c>false</c>: only if a group asks for it.
    /// </summary>
    public bool? RestartServices { get; init; }

    /// <summary>With mode <c>dry-run</c>: also try the update on a copy of the container, whose network is down.</summary>
    public bool Rehearse { get; init; }

    /// <summary>
    /// With <c>rehearse</c>: HA may ignore the container while it is copied. If its host fails then, HA does not start it elsewhere.
    /// </summary>
    public bool PauseHa { get; init; }

    /// <summary>With mode <c>dry-run</c>: also download the updates. The machine keeps them for a week, for an installation.</summary>
    public bool Download { get; init; }

    /// <summary>Fields that go before those of the guest's protection, for this update. Probes are set for a guest or group.</summary>
    public Protection? Protection { get; init; }

    /// <summary>The dry run this apply is approved from: if anything else would be installed now, nothing is.</summary>
    public string? Plan { get; init; }

    /// <summary>
    /// The same for a batch: for each of <c>agent_ids</c> its dry run, or those of several sources with commas between. Each target is
    /// installed with the options of its dry run.
    /// </summary>
    public IReadOnlyDictionary<string, string?>? Plans { get; init; }

    /// <summary>How long it may run, 1 to 86400 seconds; 3600 without it, and 14400 for a release upgrade or a rehearsal.</summary>
    public int? TimeoutSeconds { get; init; }

    /// <summary>How long a locked guest is waited for, 0 to 86400 seconds; 900 without it.</summary>
    public int? WaitSeconds { get; init; }

    /// <summary>The order of a request that only names its targets here; null for an update or check.</summary>
    internal PatchOrder? FixedOrder { get; init; }

    /// <summary>The dry run that <see cref="Plan"/> names; null without one.</summary>
    internal JobId? DryRun => JobId.TryParse(Plan, null, out var run) ? run : null;

    /// <summary>The dry runs that <see cref="Plans"/> names for one of <see cref="AgentIds"/>; none when any of them is no id.</summary>
    internal JobId[] PlansOf(string target)
    {
        var texts = Plans?.GetValueOrDefault(target)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        if (texts.Length > MostPlans || !texts.All(text => JobId.TryParse(text, null, out _)))
        {
            return [];
        }

        return [.. texts.Select(text => JobId.Parse(text)).Distinct()];
    }

    /// <summary>
    /// A request without <see cref="Errors"/> with the names of its sources. One machine with several sources is a batch. With
    /// <see cref="Sources"/> left, machines get only the sources that they have.
    /// </summary>
    internal PatchRequest Resolved(UpdateSources sources)
    {
        if (Source is null && Sources is null)
        {
            return this;
        }

        string[] names = [.. Chosen(sources).Value!.Select(source => source.Name)];
        if (names.Length is 1 && (Sources is null || !IsBatch || Chosen(sources).Value is [ReleaseSource]))
        {
            return this with { Source = names[0], Sources = null };
        }

        return this with { Source = names[0], Sources = names, AgentId = null, AgentIds = IsBatch ? AgentIds : [AgentId] };
    }

    /// <summary>The order this is, of a <see cref="Resolved"/> request. What is left out is as in the plan.</summary>
    /// <param name="requestedBy">Who asks.</param>
    /// <param name="run">The plan's dry run; null without one.</param>
    /// <param name="plan">What that listed; null without one.</param>
    internal PatchOrder Order(string requestedBy, OperationRecord? run, PinnedPlan? plan)
    {
        if (FixedOrder is not null)
        {
            return FixedOrder;
        }

        var source = Source ?? run?.Source ?? SourceName.Packages;
        var work = StoredWork.KindOf(ModeOf(Mode), source, Rehearse, Download, servicesOnly: false);
        var order = new PatchOrder(work, requestedBy)
        {
            Source = source,
            Only = run?.Only,
            Exclusions = exclusionsGiven ? [.. Exclusions!.OfType<string>().Select(SourcePatterns.Read)] : run?.Exclusions ?? [],
            Sources = Sources is { Count: > 1 } ? [.. Sources.OfType<string>()] : null,
            SecurityOnly = SecurityOnly ?? run?.SecurityOnly ?? false,
            Autoremove = Autoremove ?? run?.Autoremove ?? false,
            StartStopped = StartStopped,
            PauseHa = PauseHa,
            RestartServices = RestartServices ?? run?.RestartServices ?? false,
            RestartsNoService = !RestartServices ?? run?.RestartsNoService ?? false,
            Protection = Protection ?? run?.Protection,
            TimeoutSeconds = TimeoutSeconds ?? work.UsualTimeoutSeconds(),
            WaitSeconds = WaitSeconds ?? PatchOrder.UsualWaitSeconds,
            Plan = plan,
            Versions = run?.Versions,
            Packages = Packages?.OfType<string>().ToArray(),
            AskRepositories = AskRepositories,
        };
        return order.Sources is null ? order.For(order.Source) : order;
    }

    /// <summary>The order of a batch, with its start if it starts later.</summary>
    internal PatchOrder BatchOrder(string requestedBy, DateTimeOffset now)
    {
        var order = Order(requestedBy, run: null, plan: null);
        if (TimeFields.Ahead(StartAt, now) is not { } later)
        {
            return order;
        }

        // An update for the night must not begin at noon, when the server or the host is back.
        return order with { StartAt = later, StartBy = later.AddHours(4) };
    }

    /// <summary>What is wrong with each field; empty when nothing is.</summary>
    internal Dictionary<string, string[]> Errors(UpdateSources sources, DateTimeOffset now)
    {
        var errors = new Dictionary<string, string[]>();
        if (IsBatch)
        {
            ReadTargets(errors);
        }
        else if (string.IsNullOrWhiteSpace(AgentId))
        {
            errors["agent_id"] = ["It is missing: the id or name of the machine to update."];
        }

        if (ModeOf(Mode) is null)
        {
            errors["mode"] = ["It must be dry-run or apply."];
        }

        if (Plan is not null && DryRun is null)
        {
            errors["plan"] = ["It must be the operation_id of a check for updates (mode dry-run)."];
        }
        else if (Plan is not null && ModeOf(Mode) is PatchMode.DryRun)
        {
            errors["plan"] = ["A plan is only for mode apply. Mode dry-run makes one."];
        }
        else if (Plan is not null && IsBatch)
        {
            errors["plan"] = ["A plan is for one machine: name it with agent_id, or use plans."];
        }

        if (ProblemOfPlans() is { } wrongPlans)
        {
            errors["plans"] = [wrongPlans];
        }

        if (StartAt is not null && !IsBatch)
        {
            errors["start_at"] = ["Only a batch starts later: name the target in agent_ids."];
        }
        else if (errors.TimeAhead("start_at", StartAt, now) is { } later && (later <= now || later > now.AddDays(30)))
        {
            errors["start_at"] = ["It must be a time within the next 30 days."];
        }

        var chosen = Chosen(sources);
        if (chosen.IsRefused)
        {
            errors[Sources is null ? "source" : "sources"] = [chosen.Refusal.Message];
        }
        else
        {
            CheckSources(errors, chosen.Value);
        }

        if (Protection is { Probes: [_, ..] })
        {
            errors["protection.probes"] = ["Health checks are set for a guest or group: PUT /api/protections/{scope}."];
        }
        else if (Protection is { NeverRestart: [_, ..] })
        {
            errors["protection.never_restart"] = ["These services are set for all, a group or a guest: PUT /api/protections/{scope}."];
        }
        else if (Protection is { BlockBadVersions: not null } or { HoldBlacklisted: not null })
        {
            var name = Protection.BlockBadVersions is null ? "hold_blacklisted" : "block_bad_versions";
            errors[$"protection.{name}"] = ["This is set for all, a group or a guest: PUT /api/protections/{scope}."];
        }
        else if (Protection?.Problem() is var (field, cure))
        {
            errors[$"protection.{field}"] = [cure];
        }

        CheckSeconds(errors, "timeout_seconds", TimeoutSeconds, 1);
        CheckSeconds(errors, "wait_seconds", WaitSeconds, 0);
        var exclusions = Exclusions ?? [];
        if (exclusionsGiven && Exclusions is null)
        {
            errors["exclusions"] = ["It must be a list. Omit it to skip no package."];
        }
        else if (exclusions.Count > PackagePattern.MaxCount)
        {
            errors["exclusions"] = [$"There may be {PackagePattern.MaxCount} at most."];
        }

        for (var i = 0; i < exclusions.Count && errors.Count < 20; i++)
        {
            var name = SourcePatterns.Read(exclusions[i] ?? string.Empty);
            if (!PackagePattern.IsOfAnySource(name))
            {
                errors[$"exclusions[{i}]"] = [WrongPattern];
            }
            else if (chosen.Value is [{ Name: SourceName.Packages }] && !PackagePattern.IsValid(name))
            {
                errors[$"exclusions[{i}]"] = ["It is no package, and packages are the only source here. Add its source, or remove it."];
            }
        }

        return errors;
    }

    /// <summary>Notes what is wrong with a number of seconds, if anything is.</summary>
    internal static void CheckSeconds(Dictionary<string, string[]> errors, string field, int? seconds, int least)
    {
        if (seconds is { } said && (said < least || said > MaxSeconds))
        {
            errors[field] = [$"It must be a whole number of seconds from {least} to {MaxSeconds}."];
        }
    }

    private Outcome<IUpdateSource[]> Chosen(UpdateSources sources)
    {
        if (Source is not null && Sources is not null)
        {
            return new Refusal("unknown-source", "There may be only one of source and sources. Name all of them in sources.");
        }

        return sources.Read(Sources ?? [Source ?? SourceName.Packages]);
    }

    private void CheckSources(Dictionary<string, string[]> errors, IUpdateSource[] chosen)
    {
        if (Packages is { Count: 0 or > PackagePattern.MaxCount } || Packages?.All(IsItem) is false)
        {
            errors["packages"] = [$"It must be 1 to {PackagePattern.MaxCount} package names, without globs."];
        }

        if (SecurityOnly is true && !chosen.Any(source => source.Kind.HasSecurityUpdates))
        {
            errors["security_only"] = ["Only packages are marked as security updates. Remove this option, or add the source packages."];
        }

        if (chosen is [ReleaseSource] && Packages is not null)
        {
            errors["packages"] = ["A release upgrade is of all packages. Remove this option."];
        }

        if (Rehearse && RehearsalRequests.Problem(ModeOf(Mode), [.. chosen.Select(source => source.Name)], StartStopped) is { } problem)
        {
            errors["rehearse"] = [problem];
        }

        if (PauseHa && !Rehearse)
        {
            errors["pause_ha"] = ["HA is paused only for the copy of a rehearsal. Add rehearse, or remove this option."];
        }

        string[] names = [.. chosen.Select(source => source.Name)];
        if (Download && DownloadRequests.Problem(ModeOf(Mode), names, StartStopped, Rehearse) is { } noDownload)
        {
            errors["download"] = [noDownload];
        }

        if (Plan is not null && chosen.Length > 1)
        {
            errors["plan"] = ["A check is of one source. For several, use agent_ids and plans, with commas between a machine's checks."];
        }

        bool IsItem(string? name) =>
            chosen.Any(source => source.IsItem(name) && (chosen is [_] || SourcePatterns.IsFor(name!, source.Name)));
    }

    private static PatchMode? ModeOf(string? mode) => mode switch { "dry-run" => PatchMode.DryRun, "apply" => PatchMode.Apply, _ => null };

    // A target without a plan would get whatever there is.
    private string? ProblemOfPlans()
    {
        if (Plans is null)
        {
            return null;
        }

        if (AgentIds is null || ModeOf(Mode) is PatchMode.DryRun)
        {
            return "Plans are for mode apply with agent_ids.";
        }

        if (AgentIds.OfType<string>().Any(target => PlansOf(target) is []) || Plans.Keys.Except(AgentIds).Any())
        {
            return "It must have the operation_id of a check for updates for each of agent_ids, written the same way, and nothing else.";
        }

        return null;
    }

    private void ReadTargets(Dictionary<string, string[]> errors)
    {
        if ((AgentId, AgentIds, Filter) is not ((null, _, null) or (null, null, _)))
        {
            errors[Filter is null ? "agent_ids" : "filter"] = ["There may be only one of agent_id, agent_ids and filter."];
            return;
        }

        if (AgentIds is { Count: 0 or > BatchState.MaxTargets })
        {
            errors["agent_ids"] = [$"There must be 1 to {BatchState.MaxTargets}."];
            return;
        }

        for (var i = 0; i < AgentIds?.Count && errors.Count < 20; i++)
        {
            if (string.IsNullOrWhiteSpace(AgentIds[i]))
            {
                errors[$"agent_ids[{i}]"] = ["It must be the id or name of a guest to update."];
            }
        }

        // An empty filter selects everything; that must be said, not left out.
        if (Filter is not null && (string.IsNullOrWhiteSpace(Filter) ? "It is empty." : AgentFilter.Parse(Filter).Problem) is { } wrong)
        {
            errors["filter"] = [wrong];
        }
    }
}
