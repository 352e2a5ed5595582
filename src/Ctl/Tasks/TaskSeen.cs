using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>A task of any kind, or a machine for which none was begun, with the rules by which commands judge it.</summary>
internal sealed class TaskSeen(Answer<TaskView> answer)
{
    private const string SilentAgent = "Its agent, or its host's agent, does not report. Run there: systemctl status nannyagent";

    /// <summary>Takes a document that this program has put together.</summary>
    public TaskSeen(Body<TaskView> made)
        : this(new Answer<TaskView>(made.Document))
    {
    }

    public Answer<TaskView> Answer => answer;

    public TaskView View => answer.Value;

    /// <summary>The members of a check or update. Another task has none of those that only they have.</summary>
    public PatchView Patch => answer.As<PatchView>().Value;

    /// <summary>Null where no task was begun.</summary>
    public string? Id => View.OperationId ?? View.Id;

    public string Name => View.Called;

    /// <summary>Its source of updates; null for packages.</summary>
    public string? Source => Patch.Source is SourceName.Packages ? null : Patch.Source;

    /// <summary>Its machine, with its source where that tells something.</summary>
    public string Subject => SubjectOf(Name, Source);

    /// <summary>What it does, in the server's words. An older server has none.</summary>
    public string? Title => View.Title ?? ReleasedTaskNames.Of(this);

    /// <summary>Its status in the server's words for people. An older server has none, and its success may be no good news.</summary>
    public string StatusText => View.StatusText ?? View.Status switch
    {
        "failed" when Why is JobCode.RolledBack => "undone",
        "failed" when Why is JobCode.Reverted => "reverted",
        "succeeded" when ReleaseLines.IsBlocked(this) => TaskView.Blocked,
        "succeeded" when ReleaseLines.IsPartlyTried(this) => TaskView.PartlyTried,
        var status => status,
    };

    /// <summary>What it does. An older server says that with its mode and flags.</summary>
    public WorkKind Work
    {
        get
        {
            var flags = answer.As<BatchView>(); // it has the same ones, and no other record shows them
            var servicesOnly = (bool?)flags[batch => batch.ServicesOnly] is true;
            if (answer[task => task.Work] is not null || (View.Mode is null && !servicesOnly))
            {
                return View.Work;
            }

            var rehearse = (bool?)flags[batch => batch.Rehearse] is true;
            var download = (bool?)flags[batch => batch.Download] is true;
            return StoredWork.KindOf(Patch.Mode, Patch.Source, rehearse, download, servicesOnly);
        }
    }

    /// <summary>A target of a batch waits before it has a task.</summary>
    public bool IsOver => View is { IsOver: true, Status: not "waiting" };

    public bool IsGood => View.Status is "succeeded" or "completed";

    /// <summary>How many updates it found, or has installed; null when not known.</summary>
    public int? Updates => Patch.Packages?.Count;

    /// <summary>How many of them are for security; null when not known.</summary>
    public int? SecurityUpdates => Patch.Packages?.Count(package => package.Security);

    /// <summary>How many of them may be for security, since their repository marks nothing.</summary>
    public int UnknownUpdates => Patch.Packages?.Count(package => package is { SecurityUnknown: true, Security: false }) ?? 0;

    /// <summary>Whether a check has found anything to do.</summary>
    public bool HasWork => Patch is { Packages: [_, ..] } or { PackagesRemoved: [_, ..] } or { WithoutVersion: [_, ..] }
        || (Patch.RestartServices && RunsOldCode);

    /// <summary>Whether services still run old code.</summary>
    public bool RunsOldCode => Patch.ServicesToRestart is [_, ..];

    /// <summary>Whether it has found security updates that can't be installed.</summary>
    public bool LeavesOpen => Patch.SecurityLeftOpen is [_, ..];

    /// <summary>Why it did not succeed, and what helps; null when it did.</summary>
    public string? Trouble =>
        answer.Part(task => task.Failure) is { } failure ? Sentences.Join(failure.Value.Message, ApiJson.CureOf(failure)) : null;

    /// <summary>Why it did not succeed, or what it waits for, in a word or two for a table.</summary>
    public string? Why => View.Failure is { Code: [_, ..] code } ? code : View.WaitingFor;

    /// <summary>Whether nobody can expect it of this machine: a VM that is not updated from here, or a template.</summary>
    public bool IsOutOfReach => View.Failure?.Code is "requires-agent" or JobCode.NotCovered or "checks-only" or JobCode.Template;

    /// <summary>The step that runs, such as <c>step 2 of 6: Download</c>; null for a task that has ended or has no steps.</summary>
    public string? Step => !IsOver && View.Steps is { } steps
        ? steps.DescribeState() ?? $"step {steps.Current + 1} of {steps.Titles.Count}: {steps.Titles.ElementAtOrDefault(steps.Current)}"
        : null;

    /// <summary>
    /// Packages that were removed, or not touched though there are updates of them, each with what became of it; null when there are none.
    /// </summary>
    public string? Others
    {
        get
        {
            (string Fate, IReadOnlyList<string>? Names)[] lists =
            [
                ("removed", Patch.PackagesRemoved), ("held", Patch.HeldOrSkipped()), ("kept back", Patch.PackagesKeptBack),
                ("failed", Patch.PackagesFailed), ("not asked for", Patch.PackagesNotAskedFor),
            ];
            var parts = lists.Where(list => list.Names is [_, ..]).Select(list => $"{list.Fate}: {Sentences.All(list.Names)}");
            return string.Join("; ", parts) is { Length: > 0 } all ? all : null;
        }
    }

    /// <summary>Names a machine, with its source unless that is packages or the release, which stands alone.</summary>
    public static string SubjectOf(string name, string? source) =>
        source is null or SourceName.Packages || StoredWork.IsOfRelease(source) ? name : $"{name} ({source})";

    /// <summary>Reads those again that have not ended, from below a path of the API.</summary>
    public static async Task<IReadOnlyList<TaskSeen>> Read(
        NannyServer server, string path, IReadOnlyList<TaskSeen> started, CancellationToken cancellation)
    {
        var now = new List<TaskSeen>();
        foreach (var task in started)
        {
            now.Add(task is { Id: { } id, IsOver: false } ? new(await server.Get<TaskView>($"api/{path}/{id}", cancellation)) : task);
        }

        return now;
    }

    /// <summary>Says below a table why machines are not as they should be, and what helps: a cell would have cut that off.</summary>
    public static void Explain(Listing listing, IReadOnlyList<TaskSeen> tasks)
    {
        foreach (var task in tasks.Where(task => task is { Trouble: not null, IsOutOfReach: false }))
        {
            listing.Say($"{task.Subject}: {task.Trouble}");
        }

        foreach (var task in tasks)
        {
            foreach (var note in TaskNotes.Of(task))
            {
                listing.Say($"{task.Subject}: {note}");
            }
        }

        if (tasks.Where(task => task.IsOutOfReach).Select(task => task.Name).Distinct().ToArray() is { Length: > 0 } others)
        {
            const string Cure = "Install the agent in a Linux VM, or allow updates through its QEMU guest agent.";
            listing.Say($"Not updated: {string.Join(", ", others)}. {Cure}");
        }
    }

    /// <summary>
    /// The program's exit code. Machines that are out of reach do not count beside others: a pattern takes them in without anybody meaning
    /// them.
    /// </summary>
    /// <param name="tasks">The tasks, one for each machine.</param>
    /// <param name="isDone">What is good enough.</param>
    public static int ExitCode(IReadOnlyList<TaskSeen> tasks, Func<TaskSeen, bool> isDone)
    {
        var counted = tasks.Where(task => !task.IsOutOfReach && task.Why is not "image-based").ToArray();
        return counted.Length is 0 ? ExitCodes.Failed : ExitCodes.Of(counted.Count(isDone), counted.Length);
    }

    /// <summary>A task that was not begun, because it would wait for an agent that does not report.</summary>
    public static TaskSeen Silent(Machine machine) =>
        Refused(machine.Id, machine.Name, Body.Of(new Refusal("agent-offline", SilentAgent)).Document);

    /// <summary>This machine and source, as if the server had refused its task.</summary>
    public TaskSeen AsRefused(Refusal refusal)
    {
        var row = RowOf(View.AgentId, Name, Body.Of(refusal).Document, "refused");
        if (Source is not null)
        {
            new Body<PatchView>(row)[patch => patch.Source] = Source;
        }

        return new(row);
    }

    /// <summary>Tasks by their ids. While a list is read page by page it grows, and the same one comes twice.</summary>
    public static IReadOnlyDictionary<string, TaskSeen> ById(IEnumerable<Answer<TaskView>> rows) =>
        rows.Select(row => new TaskSeen(row)).DistinctBy(task => task.Id).ToDictionary(task => task.Id!);

    /// <summary>A task that was not begun, because its request has failed.</summary>
    public static TaskSeen Refused(Machine machine, CtlFailure failure, string status = "refused") =>
        Refused(machine.Id, machine.Name, new Body<Refusal>([]) { [refusal => refusal.Message] = failure.Message }.Document, status);

    /// <summary>A target of a batch, before its task is read or where it has none.</summary>
    public static Body<TaskView> RowOf(Answer<BatchTargetView> target, IReadOnlyDictionary<string, string> names)
    {
        var id = target.Value.AgentId;
        return RowOf(id, names.GetValueOrDefault(id, id), target[view => view.Refusal], target.Value.Status);
    }

    private static TaskSeen Refused(string id, string name, JsonNode failure, string status = "refused") =>
        new(RowOf(id, name, failure, status));

    private static Body<TaskView> RowOf(string id, string name, JsonNode? failure, string status) => new([])
    {
        [task => task.AgentId] = id,
        [task => task.Name] = name,
        [task => task.Status] = status,
        [task => task.Failure] = failure?.DeepClone(),
    };
}
