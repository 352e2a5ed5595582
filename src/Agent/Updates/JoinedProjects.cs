using System.Buffers;
using System.Text.Json;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Makes one result of the turns of several projects. The task counts as rolled back only when nothing of it is left in the guest.
/// Otherwise the updates of a project that was rolled back or reverted are listed as failed.
/// </summary>
/// <param name="ends">The turns, in their order.</param>
/// <param name="unreached">The projects that got no turn.</param>
internal sealed class JoinedProjects(IReadOnlyList<ProjectEnd> ends, IReadOnlyList<ProjectPlan> unreached)
{
    private readonly ProjectEnd[] undone = [.. ends.Where(end => end.IsUndone)];
    private readonly ProjectEnd[] kept = [.. ends.Where(end => !end.IsUndone)];

    /// <summary>The same turns as steps of an update of packages or applications.</summary>
    public JoinedSteps Steps => new(ends, unreached);

    /// <summary>Names the turns that did not run; null when all did.</summary>
    public string? Unreached => unreached.Count is 0 ? null : Names(unreached);

    /// <summary>Of each command its first failure, or else its last run.</summary>
    public IEnumerable<CommandRun> Commands => ends.SelectMany(end => end.End.Commands ?? []).GroupBy(run => run.When)
        .Select(runs => runs.FirstOrDefault(run => !run.Succeeded) ?? runs.Last());

    public IEnumerable<string?> Warnings => ends.Select(end => end.End.Warning);

    private bool IsAllUndone => undone is not [] && undone.All(end => end.Evidence.RolledBack)
        && kept.All(end => end.Effect is PatchEffect.Nothing && !end.Evidence.LeavesUnhealthy());

    private bool IsPartlyUndone => undone is not [] && !IsAllUndone;

    // The turn whose failure is the task's.
    private ProjectEnd? Failing => undone.FirstOrDefault() ?? ends.FirstOrDefault(end => end.End.Outcome is not JobOutcome.Succeeded);

    /// <summary>The end of the installation.</summary>
    public JobEnd End()
    {
        var told = (Failing ?? ends[^1]).End;
        var startedAt = ends.Select(end => end.Installation.StartedAt).FirstOrDefault(at => at is not null);
        var joined = new JobEnd(told.Outcome, told.Detail, told.ExitCode, startedAt, default) { Code = told.Code };
        return IsPartlyUndone ? joined with { Code = JobCode.ProjectRolledBack, Detail = UndoneProjects() } : joined;
    }

    /// <summary>The evidence of the task.</summary>
    /// <param name="before">The probes before all projects.</param>
    public Evidence EvidenceSince(IReadOnlyList<ProbeResult>? before)
    {
        var first = ends[0].Evidence;
        var saved = new Evidence
        {
            Snapshot = first.Snapshot,
            Backup = first.Backup,
            RemovedBackups = first.RemovedBackups,
            Unprotected = first.Unprotected,
            Before = before,
            DiscardedPending = undone.Select(end => end.Evidence.DiscardedPending).FirstOrDefault(keys => keys is not null),
            Isolation = JoinIsolations(),
        };
        if (IsAllUndone)
        {
            return saved with { Failed = FailedIn(undone), RolledBack = true, StillFailing = undone[^1].Evidence.StillFailing };
        }

        ProjectEnd[] worse = [.. kept.Where(end => end.Evidence.LeavesUnhealthy())];
        if (worse is [{ Evidence: var own }, ..])
        {
            // The way back begins where the first of them did.
            return saved with
            {
                Snapshot = own.Snapshot ?? first.Snapshot,
                Backup = own.Backup ?? first.Backup,
                Failed = [.. FailedIn(worse).UnionBy(StillWrong(), probe => probe.Name).Take(Evidence.MaxProbes)],
                NoRollback = own.NoRollback ?? (first.Backup is null ? null : first.NoRollback),
                InDoubt = worse.All(end => end.Evidence.InDoubt),
                Repair = own.Repair,
            };
        }

        if (StillWrong() is [_, ..] stillWrong)
        {
            var reason = $"the project {undone[^1].Project.Name} was rolled back, and these health checks still fail";
            return saved with { Failed = stillWrong, NoRollback = reason, InDoubt = true };
        }

        string[] watched = [.. kept.SelectMany(end => end.Evidence.Watched ?? []).Distinct()];
        var wasProbed = ends.Any(end => end.Evidence.Failed is not null);
        return saved with { Failed = wasProbed ? [] : null, Watched = watched is [] ? null : watched };
    }

    /// <summary>The document of the task; null when no installation has begun.</summary>
    public byte[]? Document()
    {
        if (ends.All(end => end.Installation.StartedAt is null))
        {
            return null;
        }

        var written = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(written))
        {
            writer.WriteStartObject();
            writer.WriteString("mode", "apply");
            writer.WriteString("effect", Effect());
            writer.WriteBoolean("reboot_required", false);
            var installed = IsAllUndone ? ends : kept;
            WriteList(writer, "packages", installed.SelectMany(end => end.List("packages")));
            foreach (var list in (string[])["kept_back", "held", "removed"])
            {
                WriteList(writer, list, ends.SelectMany(end => end.List(list)));
            }

            var failed = installed.SelectMany(end => LenientJson.Texts(end.Member("failed")));
            var lost = ends.Where(end => (IsPartlyUndone && end.IsUndone) || WasCutOff(end)).SelectMany(end => end.Tried());
            WriteTexts(writer, "failed", failed.Concat(lost.Select(ProjectPlan.ItemOf)));
            WriteTexts(writer, "warnings", ends.SelectMany(end => LenientJson.Texts(end.Member("warnings"))).Concat(OtherFailures()));
            WriteTraits(writer);
            WriteUndoneItems(writer);
            WriteError(writer);
            writer.WriteEndObject();
        }

        return written.WrittenSpan.ToArray();
    }

    private static ProbeResult[] FailedIn(IEnumerable<ProjectEnd> turns) =>
        [.. turns.SelectMany(end => end.Evidence.Failed ?? []).Distinct().Take(Evidence.MaxProbes)];

    private static bool WasCutOff(ProjectEnd end) => end.Effect is not PatchEffect.Nothing && end.Member("packages") is null;

    public static void WriteList(Utf8JsonWriter writer, string name, IEnumerable<JsonElement> entries)
    {
        writer.WriteStartArray(name);
        foreach (var entry in entries.DistinctBy(entry => entry.GetRawText()))
        {
            entry.WriteTo(writer);
        }

        writer.WriteEndArray();
    }

    public static void WriteTexts(Utf8JsonWriter writer, string name, IEnumerable<string> texts)
    {
        writer.WriteStartArray(name);
        foreach (var text in texts.Distinct())
        {
            writer.WriteStringValue(text);
        }

        writer.WriteEndArray();
    }

    // The turn that the task's message is about counts, and a rollback only counts as lossless if each one was.
    private IsolationReport? JoinIsolations()
    {
        var told = kept.Where(end => end.Evidence.LeavesUnhealthy()).Concat(undone).Concat(ends.Reverse());
        if (told.Select(end => end.Evidence.Isolation).OfType<IsolationReport>().FirstOrDefault() is not { } report)
        {
            return null;
        }

        var rollbacks = undone.Where(end => end.Evidence.RolledBack).ToArray();
        return report with { IsLossless = rollbacks.Length > 0 && rollbacks.All(end => end.Evidence.Isolation is { IsLossless: true }) };
    }

    private ProbeResult[] StillWrong() =>
        [.. undone.Where(end => end.Evidence.FailsAfterRollback()).SelectMany(end => end.Evidence.StillFailing!)];

    private string Effect()
    {
        if (ends.All(end => end.Effect is PatchEffect.Nothing))
        {
            return "nothing";
        }

        return ends.Any(end => end.Effect is PatchEffect.Broken && (IsAllUndone || !end.IsUndone)) ? "broken" : "changed";
    }

    private string UndoneProjects()
    {
        var text = string.Join(' ', undone.Take(3).Select(end => end.Problem));
        if (undone.Length > 3)
        {
            text += $" Also rolled back: {Names(undone.Skip(3).Select(end => end.Project))}.";
        }

        var good = kept.Where(end => end is { Effect: PatchEffect.Changed, Evidence.Failed: [] });
        ProjectPlan[] updated = [.. good.Select(end => end.Project)];
        return updated is [] ? text : $"{text} These projects keep their updates: {Names(updated)}.";
    }

    // The task has one message. Probes that fail are in it whatever else has failed.
    private IEnumerable<string> OtherFailures()
    {
        var hasUnhealthy = kept.Any(end => end.Evidence.LeavesUnhealthy()) || (IsPartlyUndone && StillWrong() is not []);
        var untold = ends.Where(end => end.Problem is not null && !end.Evidence.LeavesUnhealthy())
            .Where(end => hasUnhealthy || (!end.IsUndone && !ReferenceEquals(end, Failing)));
        foreach (var end in untold)
        {
            yield return end.Problem!;
        }

        if (unreached is not [])
        {
            yield return $"The task has ended at the project {ends[^1].Project.Name}. Not updated: {Names(unreached)}.";
        }
    }

    private static string Names(IEnumerable<ProjectPlan> projects) =>
        PlainText.Of(string.Join(", ", projects.Select(project => project.Name)), 500);

    // The server holds the updates that are marked as half installed.
    private void WriteTraits(Utf8JsonWriter writer)
    {
        writer.WriteStartArray("package_traits");
        foreach (var end in ends.Where(end => end.Effect is not PatchEffect.Nothing))
        {
            var probes = end.List("package_traits").SelectMany(traits => LenientJson.Texts(LenientJson.Property(traits, "runs"))).ToList();
            foreach (var pin in end.Tried())
            {
                var item = ProjectPlan.ItemOf(pin);
                writer.WriteStartObject();
                writer.WriteString("name", item);
                writer.WriteString("version", pin[(item.Length + 1)..]);
                writer.WriteString("source", end.Project.Name);
                writer.WriteBoolean("half_installed", end.Evidence.BlamesUpdate());
                WriteTexts(writer, "runs", probes);
                writer.WriteEndObject();
                probes = [];
            }
        }

        writer.WriteEndArray();
    }

    // The list "failed" has names alone, and a ring knows an image by its origin.
    private void WriteUndoneItems(Utf8JsonWriter writer)
    {
        if (!IsPartlyUndone)
        {
            return;
        }

        writer.WriteStartArray("applications");
        foreach (var package in undone.SelectMany(end => end.List("packages")))
        {
            writer.WriteStartObject();
            writer.WriteString("name", LenientJson.Text(package, "name"));
            writer.WriteString("state", "newer");
            writer.WriteString("installed", LenientJson.Text(package, "from"));
            writer.WriteString("newest", LenientJson.Text(package, "to"));
            writer.WriteString("origin", LenientJson.Text(package, "origin"));
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    private void WriteError(Utf8JsonWriter writer)
    {
        if (IsPartlyUndone)
        {
            writer.WriteStartObject("error");
            writer.WriteString("code", JobCode.ProjectRolledBack);
            writer.WriteString("message", UndoneProjects());
            writer.WriteEndObject();
        }
        else if (Failing?.Member("error") is { } error)
        {
            writer.WritePropertyName("error");
            error.WriteTo(writer);
        }
    }
}
