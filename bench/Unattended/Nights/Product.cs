using System.Diagnostics;
using System.Text.Json;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>NannyOrleans in one night: connects the agent, follows the checklist, and starts the schedules.</summary>
internal sealed class Product(Site site, Build build, bool rebootsGuests, string logs, CancellationToken cancellationToken) : IUpdater
{
    private readonly Api api = new(site.ServerPort);
    private readonly Dictionary<Guest, string> ids = [];
    private readonly Webhook webhook = new(site.NotificationsFile, cancellationToken);
    private Process? agent;

    public IReadOnlyList<string> GuestSchedules => rebootsGuests ? ["security", "guests", "restarts"] : ["security", "guests"];

    /// <summary>More lines for the agent's <c>config.yml</c>.</summary>
    public string AgentSettings { get; init; } = "";

    public async Task Install()
    {
        await Wait.Until("the server's start", async () => await api.GetText("/readyz") is not null, cancellationToken);
        await api.SignIn();
        await RegisterAgent();
        await api.CreateToken();
        StartAgent();
        await Wait.Until("the first check of each guest", HasCheckedAllGuests, cancellationToken);

        // `coverage accept` is refused if a check finds another Compose project while it runs.
        await WaitUntilIdle();

        var hasSetupCommand = (await RunCtl("nannyctl --help")).Contains("\n  setup ", StringComparison.Ordinal);
        foreach (var line in Checklist.ListCommands(rebootsGuests, hasSetupCommand, DateTime.UtcNow))
        {
            await RunCtl(line);
        }

        await WaitUntilIdle();
    }

    /// <summary>Runs a shell command in which <c>nannyctl</c> is signed in as the owner.</summary>
    public Task<string> RunCtl(string line) => Command.Run(
        "env", $"PATH={build.CtlFolder}:/usr/bin", $"HOME={site.Lab.NodeRoot}", $"NANNY_URL={api.Url}", $"NANNY_TOKEN={api.Token}",
        "/bin/sh", "-c", line);

    public Task OnNodeOff() => StopAgent();

    public void OnNodeBoot() => StartAgent();

    /// <summary>Starts a run of the schedule for hosts, and approves its plan.</summary>
    public async Task StartHostSchedule()
    {
        var run = $"/api/schedules/hosts/runs/{Text(await api.Post("/api/schedules/hosts/runs", new { }), "id")}";
        await Wait.Until(
            "the plan for the node", async () => Text(await api.Get(run), "run", "status") is "awaiting-approval", cancellationToken);
        await api.Post($"{run}/approve", new { });
    }

    /// <summary>Says how its rolling update has ended, or that this refuses to boot the kernel; null while it is at work.</summary>
    public async Task<string?> FindOutcomeOfHostSchedule()
    {
        var path = $"/api/clusters/{Text((await api.List("/api/clusters"))[0], "id")}/campaigns";
        if (await api.List(path) is not [var listed, ..])
        {
            return null;
        }

        var campaign = await api.Get($"{path}/{Text(listed, "id")}");
        await File.WriteAllTextAsync($"{logs}/campaign.json", await api.GetText($"{path}/{Text(listed, "id")}/timeline"));
        if (Text(campaign, "status") is not "running")
        {
            return $"{Text(campaign, "status")}. {Text(campaign, "reason")}".TrimEnd();
        }

        // It would halt half an hour later.
        var node = campaign.GetProperty("nodes")[0];
        if (!node.TryGetProperty("waits_for", out var gates) || gates.ValueKind is not JsonValueKind.Array)
        {
            return null;
        }

        return gates.EnumerateArray().Where(gate => Text(gate, "name") is "kernel")
            .Select(gate => $"waiting. {Text(gate, "reason")}").FirstOrDefault();
    }

    public async Task<string> RunSchedule(string name)
    {
        var id = Text(await api.Post($"/api/schedules/{name}/runs", new { }), "id");
        JsonElement run = default;
        await Wait.Until($"the run of {name}", async () =>
        {
            run = await api.Get($"/api/schedules/{name}/runs/{id}");
            return Text(run, "run", "ended_at").Length > 0;
        }, cancellationToken);
        await File.WriteAllTextAsync($"{logs}/run-{name}.json", run.ToString());
        return Text(run, "run", "text");
    }

    /// <summary>Installs all updates of one guest that the product will install, and waits for the end of that task.</summary>
    public async Task Update(Guest guest, string source)
    {
        var id = Text(await api.Post("/api/patches", new { agent_id = ids[guest], mode = "apply", source }), "operation_id");
        await Wait.Until($"the next update of {guest}", async () =>
            Text(await api.Get($"/api/patches/{id}"), "status") is not ("pending" or "running"), cancellationToken);
    }

    /// <summary>Waits until no task is open, and no update is waiting for its second health check or for a repair.</summary>
    public Task WaitUntilIdle()
    {
        // One task often leads to the next, so a single quiet moment is not enough.
        var quietPolls = 0;
        return Wait.Until("the end of all tasks", async () =>
        {
            quietPolls = await IsIdle() ? quietPolls + 1 : 0;
            return quietPolls >= 3;
        }, cancellationToken);
    }

    /// <summary>Gives it five minutes to notice that a guest works again, because the real schedules are hours apart.</summary>
    public Task WaitForRecovery(Guest guest)
    {
        var deadline = DateTimeOffset.UtcNow.AddMinutes(5);
        return Wait.Until($"the recovery of {guest}", async () =>
            DateTimeOffset.UtcNow > deadline || Text(await api.Get($"/api/agents/{ids[guest]}/aftercare"), "state") is not "worse",
            cancellationToken);
    }

    /// <summary>Waits for the next search for alerts, and then reads what the owner would find in the morning.</summary>
    public async Task<IMorning> ReadMorning()
    {
        await WaitForAlertSearch();
        var alerts = await api.List("/api/alerts?state=all&per_page=1000");
        var machines = await api.List("/api/agents?fields=id,name,verdict");
        return new Morning(ids, machines, alerts, webhook.ReadBodies());
    }

    public async Task<List<Notification>> CollectNotifications()
    {
        await WaitForAlertSearch();
        return await webhook.Collect(api);
    }

    /// <summary>Saves the alerts, machines, schedules and tasks, and the output of each task that is not a successful check.</summary>
    public async Task SaveState()
    {
        await File.WriteAllTextAsync($"{logs}/alerts.json", await api.GetText("/api/alerts?state=all&per_page=1000"));
        await File.WriteAllTextAsync($"{logs}/machines.json", await api.GetText("/api/agents"));
        await File.WriteAllTextAsync($"{logs}/schedules.json", await api.GetText("/api/schedules"));
        var tasks = await api.List("/api/patches?per_page=1000&sort=created_at");
        await File.WriteAllLinesAsync($"{logs}/tasks.jsonl", tasks.Select(task => task.ToString()));
        foreach (var task in tasks.Where(task => Text(task, "work") is not "check" || Text(task, "status") is not "succeeded"))
        {
            var id = Text(task, "operation_id");
            await File.WriteAllTextAsync($"{logs}/task-{Text(task, "name")}-{id}.json", await api.GetText($"/api/operations/{id}"));
        }

        // Repairs are in no list of tasks.
        var jobs = Directory.GetFiles($"{site.Lab.NodeRoot}/var/lib/nannyagent/jobs", "job.json", SearchOption.AllDirectories);
        foreach (var job in jobs.Where(job => File.ReadAllText(job).Contains("is_automatic", StringComparison.Ordinal)))
        {
            var id = Path.GetFileName(Path.GetDirectoryName(job));
            await File.WriteAllTextAsync($"{logs}/repair-{id}.json", await api.GetText($"/api/operations/{id}"));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAgent();
        api.Dispose();
    }

    private void StartAgent() => agent = Scripts.Launch($"{logs}/agent.log", ["env", .. BuildAgentCommand("run")]);

    private async Task StopAgent()
    {
        await Scripts.Stop(agent);
        agent = null;
    }

    private async Task WaitForAlertSearch()
    {
        var now = DateTimeOffset.UtcNow;
        await Wait.Until("a search for alerts", async () =>
            Contenders.Pace.Time(Text(await api.Get("/api/alerts/search"), "succeeded_at")) > now, cancellationToken);
    }

    private async Task<bool> IsIdle()
    {
        // Health checks and reboots are not in the list of update tasks, but every job has a directory on the node.
        var journal = new DirectoryInfo($"{site.Lab.NodeRoot}/var/lib/nannyagent/jobs");
        if (journal.Exists && journal.GetDirectories().Any(job => job.Extension is "" && !File.Exists($"{job.FullName}/reported")))
        {
            return false;
        }

        foreach (var id in ids.Values)
        {
            var aftercare = await api.Get($"/api/agents/{id}/aftercare");
            var isRepairing = aftercare.TryGetProperty("is_repairing", out _) && !HasOutlastedPatience(aftercare);
            if (Text(aftercare, "state") is "watched" || isRepairing)
            {
                var remaining = Contenders.Pace.Time(Text(aftercare, "next_look_at")) - DateTimeOffset.UtcNow;
                await Task.Delay(TimeSpan.FromSeconds(Math.Clamp(remaining.TotalSeconds, 0, 30)), cancellationToken);
                return false;
            }
        }

        return await api.List("/api/patches?status=pending,running") is [];
    }

    // A repair that waits for a broken provider would wait all night.
    private static bool HasOutlastedPatience(JsonElement aftercare) =>
        DateTimeOffset.UtcNow - Contenders.Pace.Time(Text(aftercare, "since")) > TimeSpan.FromMinutes(5);

    private async Task<bool> HasCheckedAllGuests()
    {
        foreach (var machine in await api.List("/api/agents?fields=id,name,facets"))
        {
            var guest = site.Guests.FirstOrDefault(guest => guest.Name == Text(machine, "name"));
            if (guest is not null && Text(machine, "facets", "packages", "state") is not ("" or "unknown"))
            {
                ids[guest] = Text(machine, "id");
            }
        }

        return ids.Count == site.Guests.Count;
    }

    private async Task RegisterAgent()
    {
        var settings = Directory.CreateDirectory($"{site.Lab.NodeRoot}/etc/nannyagent").FullName;
        await File.WriteAllTextAsync($"{settings}/config.yml", $"api_url: {api.Url}\nproxmox_mode: true\n{AgentSettings}");
        var start = new ProcessStartInfo("env", BuildAgentCommand("register", "--api-url", api.Url)) { RedirectStandardOutput = true };
        using var register = Process.Start(start)!;
        while (await register.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["code:", var code])
            {
                await api.PostForm("/device", new() { ["user_code"] = code, ["decision"] = "approve" });
            }
        }

        await register.WaitForExitAsync();
        if (register.ExitCode is not 0)
        {
            throw new InvalidOperationException("The agent could not register.");
        }
    }

    private string[] BuildAgentCommand(params string[] words) =>
        [site.Lab.NodePath, build.Agent, "--root", site.Lab.NodeRoot, .. words];
}
