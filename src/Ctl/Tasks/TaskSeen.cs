using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>An update, check, restart or diagnosis of one machine, as the API has it.</summary>
/// <param name="Row">All its fields.</param>
internal sealed record TaskSeen(JsonObject Row)
{
    private const string SilentAgent = "Its agent, or its host's agent, does not report. Run there: systemctl status nannyagent";

    private static readonly string[] Unfinished = ["waiting", "pending", "running"];

    public string? Id => Text("operation_id") ?? Text("id");

    public string Name => Text("name") ?? Text("agent_id") ?? string.Empty;

    /// <summary>Its source of updates; null for packages.</summary>
    public string? Source => Text("source") is "packages" ? null : Text("source");

    /// <summary>Its machine, with its source unless that is packages or the release, which stands alone.</summary>
    public string Title => Source is null or ReleaseLines.Source ? Name : $"{Name} ({Source})";

    /// <summary>The applications that an installation runs although their newest version is not known.</summary>
    public JsonNode[] WithoutVersion => [.. (Row["without_version"] as JsonArray ?? []).OfType<JsonNode>()];

    /// <summary>The id of its machine.</summary>
    public string Machine => Text("agent_id") ?? string.Empty;

    public string Status => Text("status") ?? "unknown";

    public bool IsOver => !Unfinished.Contains(Status);

    public bool IsGood => Status is "succeeded" or "completed";

    /// <summary>How many updates it found, or has installed; null when not known.</summary>
    public int? Updates => (Row["packages"] as JsonArray)?.Count;

    /// <summary>How many of them are for security; null when not known.</summary>
    public int? SecurityUpdates => (Row["packages"] as JsonArray)?.Count(package => package?["security"]?.GetValue<bool>() is true);

    /// <summary>How many of them may be for security, since their repository marks nothing.</summary>
    public int UnknownUpdates => (Row["packages"] as JsonArray)?.Count(IsOfUnknownKind) ?? 0;

    /// <summary>How many packages would be, or were, removed.</summary>
    public int Removals => (Row["packages_removed"] as JsonArray)?.Count ?? 0;

    /// <summary>Whether a check has found anything to do.</summary>
    public bool HasWork => Updates > 0 || Removals > 0 || RestartsServices || WithoutVersion is not [];

    /// <summary>Whether a check has found services that its installation would restart.</summary>
    public bool RestartsServices => IsSet("restart_services") && RunsOldCode;

    /// <summary>Whether services still run old code.</summary>
    public bool RunsOldCode => Names("services_to_restart") is not null;

    /// <summary>Whether it has found security updates that can't be installed.</summary>
    public bool LeavesOpen => Names("security_left_open") is not null;

    /// <summary>Why it did not succeed, and what helps; null when it did.</summary>
    public string? Trouble =>
        Row["failure"] is JsonObject failure ? Sentences.Join(Listing.Plain(failure["message"]), Listing.Plain(failure["cure"])) : null;

    /// <summary>Its status for a person. An update that failed and was rolled back is undone.</summary>
    public string StatusWords => Status switch
    {
        "failed" when Why is "rolled-back" => "undone",
        "succeeded" when ReleaseLines.IsBlocked(this) => "blocked",
        "succeeded" when ReleaseLines.IsPartlyTried(this) => "partly tried",
        _ => Status,
    };

    /// <summary>Why it did not succeed, or what it waits for, in a word or two for a table.</summary>
    public string? Why => Listing.Plain(Row["failure"]?["code"]) ?? Text("waiting_for");

    /// <summary>Whether nobody can expect it of this machine: a VM that is not updated from here, or a template.</summary>
    public bool IsOutOfReach => Listing.Plain(Row["failure"]?["code"]) is "requires-agent" or "not-covered" or "checks-only" or "template";

    /// <summary>The step that runs, such as <c>step 2 of 6: Download</c>; null for a task that has ended or has no steps.</summary>
    public string? Step
    {
        get
        {
            if (IsOver || Row["steps"]?["titles"] is not JsonArray titles || Row["steps"]!["current"]?.GetValue<int>() is not { } current)
            {
                return null;
            }

            return $"step {current + 1} of {titles.Count}: {titles.ElementAtOrDefault(current)}";
        }
    }

    /// <summary>What it does, in a person's words.</summary>
    public string What => (Text("kind"), Text("mode")) switch
    {
        ("reboot", _) => "restart",
        ("diagnosis", _) => "diagnose",
        ("patch", _) when IsSet("services_only") => "restart services",
        ("patch", _) when IsSet("rehearse") => Source is ReleaseLines.Source ? "rehearsal of a release upgrade" : "rehearsal of updates",
        ("patch", _) when IsSet("download") => "download",
        ("patch", "dry-run") when Source is ReleaseLines.Source => "plan of a release upgrade",
        ("patch", _) when Source is ReleaseLines.Source && ReleaseLines.TargetOf(this) is { } next => $"release upgrade to {next}",
        ("patch", _) when Source is ReleaseLines.Source => "release upgrade",
        ("patch", "apply") => "install updates",
        ("patch", _) => "check for updates",
        var (kind, _) => kind ?? string.Empty,
    };

    /// <summary>
    /// Packages that were removed, or not touched though there are updates of them, each with what became of it; null when there are none.
    /// </summary>
    public string? Others
    {
        get
        {
            var parts = new[] { ("removed", "packages_removed"), ("held", "packages_held"), ("kept back", "packages_kept_back"), ("failed", "packages_failed") }
                .Where(part => Row[part.Item2] is JsonArray { Count: > 0 })
                .Select(part => $"{part.Item1}: {Listing.Plain(Row[part.Item2])}");
            return string.Join("; ", parts) is { Length: > 0 } all ? all : null;
        }
    }

    /// <summary>Reads those again that have not ended, from below a path of the API.</summary>
    public static async Task<IReadOnlyList<TaskSeen>> Read(
        NannyServer server, string path, IReadOnlyList<TaskSeen> started, CancellationToken cancellation)
    {
        var now = new List<TaskSeen>();
        foreach (var task in started)
        {
            now.Add(task is { Id: { } id, IsOver: false } ? new(await server.Get<JsonObject>($"api/{path}/{id}", cancellation)) : task);
        }

        return now;
    }

    /// <summary>Says below a table why machines are not as they should be, and what helps: a cell would have cut that off.</summary>
    public static void Explain(Listing listing, IReadOnlyList<TaskSeen> tasks)
    {
        foreach (var task in tasks.Where(task => task is { Trouble: not null, IsOutOfReach: false }))
        {
            listing.Say($"{task.Title}: {task.Trouble}");
        }

        foreach (var task in tasks)
        {
            foreach (var note in TaskNotes.Of(task))
            {
                listing.Say($"{task.Title}: {note}");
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
        Refused(machine.Id, machine.Name,
            new JsonObject { ["code"] = "agent-offline", ["message"] = SilentAgent });

    /// <summary>Tasks by their ids. While a list is read page by page it grows, and the same one comes twice.</summary>
    public static IReadOnlyDictionary<string, TaskSeen> ById(IEnumerable<JsonObject> rows) =>
        rows.Select(row => new TaskSeen(row)).DistinctBy(task => task.Id).ToDictionary(task => task.Id!);

    /// <summary>A task that there is not, because the server refuses it or could not be asked.</summary>
    public static TaskSeen Refused(string id, string name, JsonNode? failure, string status = "refused") =>
        new(new JsonObject { ["agent_id"] = id, ["name"] = name, ["status"] = status, ["failure"] = failure?.DeepClone() });

    /// <summary>Whether nobody knows if an update is for security.</summary>
    public static bool IsOfUnknownKind(JsonNode? package) =>
        package?["security_unknown"]?.GetValue<bool>() is true && package["security"]?.GetValue<bool>() is not true;

    /// <summary>A list with commas; null when it is empty or not known.</summary>
    public string? Names(string field) => Row[field] is JsonArray { Count: > 0 } names ? Listing.Plain(names) : null;

    /// <summary>Whether a field is there and true.</summary>
    public bool IsSet(string field) => Row[field]?.GetValue<bool>() is true;

    private string? Text(string field) => Listing.Plain(Row[field]);
}
