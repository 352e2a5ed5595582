using System.Text.Json;

namespace NannyOrleans.Bench.Patch;

/// <summary>Updates guests with the schedules and the protection of the recommended setup.</summary>
internal sealed class DefaultSetup(BenchServer server)
{
    private const string Recommended = "/api/presets/recommended";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(20);

    public async Task Apply()
    {
        var routes = (await server.Get("/openapi/v1.json")).GetProperty("paths");
        if (routes.TryGetProperty(Recommended, out _))
        {
            await Post(Recommended, new { time_zone = "UTC" });
        }
        else
        {
            // The checklist of an older version that ours is compared with.
            var preset = new { time_zone = "UTC", nightly_security = true, protect = true, remove_old_kernels = true };
            await Post("/api/presets/homelab", preset);
        }

        await Post("/api/coverage", new { update = true });
    }

    /// <summary>Runs Sunday's schedule to its end, which includes the health checks before and after the whole run.</summary>
    public async Task RunSchedule(int guests)
    {
        var id = (await Post("/api/schedules/guests/runs", new { })).GetProperty("id");
        var ended = await WaitFor($"/api/schedules/guests/runs/{id}", answer => ReadText(answer.GetProperty("run"), "ended_at") is not "");
        if (ended.GetProperty("run").GetProperty("succeeded").GetInt32() != guests)
        {
            throw new InvalidOperationException($"Not all guests were updated: {ended}");
        }
    }

    /// <summary>Installs a bad update, which must end with the given failure code.</summary>
    public async Task InstallBadUpdate(int vmid, bool mayRevert, string expectedCode)
    {
        var protection = new { revert = mayRevert, rollback = mayRevert ? "without-data" : "with-data" };
        var request = new { agent_id = $"{vmid}", mode = "apply", restart_services = true, protection };
        var id = (await Post("/api/patches", request)).GetProperty("operation_id");
        var task = await WaitFor($"/api/patches/{id}", answer => ReadText(answer, "status") is not ("pending" or "running"));
        if (!task.TryGetProperty("failure", out var failure) || ReadText(failure, "code") != expectedCode)
        {
            throw new InvalidOperationException($"The bad update did not end as {expectedCode}: {task}");
        }
    }

    public async Task WaitForSecondHealthChecks(int[] ids)
    {
        foreach (var vmid in ids)
        {
            await WaitFor($"/api/agents/{vmid}/aftercare", aftercare => ReadText(aftercare, "state") is not "watched");
        }
    }

    private static string ReadText(JsonElement element, string name) =>
        element.ValueKind is JsonValueKind.Object && element.TryGetProperty(name, out var value) ? value.ToString() : string.Empty;

    private async Task<JsonElement> Post(string path, object request)
    {
        using var response = await server.Http.PostAsJsonAsync(path, request);
        var body = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonElement.Parse(body) : throw new InvalidOperationException($"{path}: {body}");
    }

    private async Task<JsonElement> WaitFor(string path, Func<JsonElement, bool> isDone)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (true)
        {
            var answer = await server.Get(path);
            if (isDone(answer))
            {
                return answer;
            }

            await Task.Delay(TimeSpan.FromSeconds(1), limit.Token);
        }
    }
}
