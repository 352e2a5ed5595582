using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace NannyOrleans.Chaos.Tests;

/// <summary>Works on the <see cref="Shops"/>: a schedule runs each minute; people install, cancel, roll back, release holds.</summary>
internal sealed class ShopWork(ControlPlane plane, int seed)
{
    private const string SchedulePath = "/api/schedules/shops";

    // A guest with a waiting update can't be rolled back, and on a slow machine the schedule's guests always have one.
    private const string Unscheduled = $"{Shops.NamePrefix}905";

    private const string Settings = """
        {"allow_commands":true,"applications":[{"name":"till","version_command":"sh /till-version","update_command":"sh /till-update"}]}
        """;

    private static readonly string[] Sources = ["packages", "application"];

    /// <summary>The addresses of the tasks that were promised.</summary>
    private readonly ConcurrentBag<string> promised = [];

    /// <summary>Requests by the status and code of their answer.</summary>
    public ConcurrentDictionary<string, int> Answers { get; } = [];

    /// <summary>Saves the settings and checks the guests, before anything is killed.</summary>
    public async Task Begin(Webhook webhook)
    {
        await Save(HttpMethod.Put, "/api/notifications/targets/hook", $$"""{"kind":"webhook","url":"{{webhook.Url}}"}""");
        await Save(HttpMethod.Put, "/api/notifications/rules/all", """{"severity":"info","wait_seconds":1}""");

        // Not the recommended setup: the judges count each installation and rollback, and would take a revert for a second installation.
        // Without this setting, the nodes would wait two minutes each for their second health check.
        await Save(HttpMethod.Put, "/api/protections/default", """{"look_again_seconds":3}""");
        foreach (var group in Shops.Groups)
        {
            var names = string.Join(',', group.Members.Select(vmid => $"\"{Shops.NamePrefix}{vmid}\""));
            await Save(
                HttpMethod.Post, "/api/groups",
                $$"""{"name":"{{group.Name}}","names":[{{names}}],"max_unavailable":{{group.MaxUnavailable}}}""");
            await Save(
                HttpMethod.Put, $"/api/protections/group:{group.Name}",
                $$"""
                {"method":"snapshot","rollback":"with-data","tries":2,"settle_seconds":0,"look_again_seconds":120,
                 "keep_days":{{group.KeepDays}}}
                """); // with data, because a shop writes its trace during the update
            await Save(HttpMethod.Put, $"/api/guest-settings/group:{group.Name}", Settings);
        }

        foreach (var source in Sources)
        {
            var batch = await Save(
                HttpMethod.Post, "/api/patches", $$"""{"filter":"name~'{{Shops.NamePrefix}}'","mode":"dry-run","source":"{{source}}"}""");
            var ended = await Waiting.Until(
                () => plane.Get($"/api/patches/batches/{batch["id"]}"), view => (bool)view["done"]!, "the checks");
            Assert.True((int?)ended["counts"]!["succeeded"] == Shops.Guests.Length, $"{ended}");
        }

        await Save(HttpMethod.Post, "/api/schedules", Schedule(isEnabled: true));
    }

    /// <summary>Asks for an installation now and then. It competes with the schedule for the turns of its group.</summary>
    public async Task Install(CancellationToken enough)
    {
        var random = new Random(seed);
        while (!enough.IsCancellationRequested)
        {
            var order = new JsonObject
            {
                ["agent_id"] = $"{Shops.NamePrefix}{Shops.Guests[random.Next(Shops.Guests.Length)]}",
                ["mode"] = "apply",
                ["source"] = Sources[random.Next(Sources.Length)],
            };
            await Ask("/api/patches", order, enough);
            await Task.Delay(random.Next(1000, 4000), CancellationToken.None);
        }
    }

    /// <summary>Cancels a running installation now and then, at whatever step it is.</summary>
    public async Task Cancel(CancellationToken enough)
    {
        var random = new Random(seed + 2);
        while (!enough.IsCancellationRequested)
        {
            await Task.Delay(random.Next(4000, 16000), CancellationToken.None);
            var (_, tasks) = await plane.Send(HttpMethod.Get, "/api/patches?status=running");
            var installations = (tasks as JsonArray ?? []).Where(IsInstallation).ToArray();
            if (installations is [])
            {
                continue;
            }

            var chosen = installations[random.Next(installations.Length)]!;
            var (status, body) = await plane.Send(HttpMethod.Post, $"/api/patches/{chosen["operation_id"]}/cancel");
            Count("cancels", status, body);
        }

        static bool IsInstallation(JsonNode? task) =>
            (string?)task!["mode"] is "apply" && $"{task["name"]}".StartsWith(Shops.NamePrefix, StringComparison.Ordinal);
    }

    /// <summary>Updates one guest and rolls it back, tries to roll another one back, and releases the holds of all rollbacks.</summary>
    public async Task RollBack(CancellationToken enough)
    {
        var random = new Random(seed + 1);
        int[] keeping = [.. Shops.Groups.Where(group => group.KeepDays > 0).SelectMany(group => group.Members)];
        while (!enough.IsCancellationRequested)
        {
            await Ask("/api/patches", new() { ["agent_id"] = Unscheduled, ["mode"] = "apply" }, enough);
            await RollBackToNewest(Unscheduled, enough);
            await RollBackToNewest($"{Shops.NamePrefix}{keeping[random.Next(keeping.Length)]}", enough);

            var (_, holds) = await plane.Send(HttpMethod.Get, "/api/packages/exceptions");
            foreach (var hold in holds as JsonArray ?? [])
            {
                await plane.Send(HttpMethod.Delete, $"/api/packages/exceptions/{hold!["id"]}");
            }

            await Task.Delay(random.Next(3000, 9000), CancellationToken.None);
        }
    }

    /// <summary>Switches the schedule off.</summary>
    public Task End() => Waiting.Until(
        () => plane.Send(HttpMethod.Put, SchedulePath, JsonNode.Parse(Schedule(isEnabled: false))),
        answer => answer.Status is 200,
        "the schedule to be switched off");

    /// <summary>The schedule's last 60 runs.</summary>
    public async Task<JsonNode[]> Runs() => [.. (await plane.Get($"{SchedulePath}/runs")).AsArray().OfType<JsonNode>()];

    /// <summary>Names the promised tasks, the runs and the runs' tasks that are unknown or have not ended.</summary>
    public async Task<List<string>> Unfinished()
    {
        var unfinished = new List<string>();
        var tasks = promised.ToList();
        foreach (var run in await Runs())
        {
            if (run["ended_at"] is null)
            {
                unfinished.Add($"run {run.ToJsonString()}");
            }

            var targets = (await plane.Get($"{SchedulePath}/runs/{run["id"]}"))["targets"]!.AsArray();
            var started = targets.Where(target => (string?)target!["status"] is "succeeded" || target["operation_id"] is not null);
            tasks.AddRange(started.Select(target => $"/api/patches/{target!["operation_id"]}"));
        }

        foreach (var task in tasks)
        {
            if (!await HasEnded(task))
            {
                unfinished.Add(task);
            }
        }

        return unfinished;
    }

    private static string Schedule(bool isEnabled) => $$"""
        {"name":"shops","action":"patch-guests","groups":["db","web"],"when":"* * * * *","window_minutes":30,
         "filter":"name!='{{Unscheduled}}'",
         "options":{"sources":["packages","application"]},"enabled":{{(isEnabled ? "true" : "false")}}}
        """;

    private async Task RollBackToNewest(string guest, CancellationToken enough)
    {
        var (_, points) = await plane.Send(HttpMethod.Get, $"/api/agents/{guest}/restore-points");
        if (points is JsonArray and [{ } newest, ..])
        {
            var lastChange = (string?)newest["last_change"];
            await Ask("/api/rollbacks", new() { ["agent_id"] = guest, ["to"] = $"{newest["name"]}", ["last_change"] = lastChange }, enough);
        }
    }

    private async Task Ask(string path, JsonObject order, CancellationToken enough)
    {
        var (status, body) = await plane.Send(HttpMethod.Post, path, order);
        Count(path["/api/".Length..], status, body);
        if (status is not 202)
        {
            return;
        }

        var task = path is "/api/patches" ? $"{path}/{body!["operation_id"]}" : $"/api/operations/{body!["id"]}";
        promised.Add(task);
        while (!enough.IsCancellationRequested && !await HasEnded(task))
        {
            await Task.Delay(1000, CancellationToken.None);
        }
    }

    private void Count(string what, int status, JsonNode? body) =>
        Answers.AddOrUpdate($"{what} {status} {body?["code"]}".TrimEnd(), 1, (_, count) => count + 1);

    private async Task<bool> HasEnded(string task)
    {
        var (status, body) = await plane.Send(HttpMethod.Get, task);
        return status is 200 && (string?)body?["status"] is "succeeded" or "failed" or "cancelled" or "interrupted";
    }

    private async Task<JsonNode> Save(HttpMethod method, string path, string json)
    {
        var (status, body) = await plane.Send(method, path, JsonNode.Parse(json));
        Assert.True(status is >= 200 and < 300, $"{path} answered {status}: {body}");
        return body!;
    }
}
