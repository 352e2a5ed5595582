using System.Net.Http.Json;
using System.Text.Json;

namespace NannyOrleans.Bench.Patch;

/// <summary>Keeps the server from taking a reset for the owner's rollback, which would hold the last round's updates.</summary>
internal sealed class ServerMemory(BenchServer server)
{
    private const string Holds = "/api/packages/exceptions";

    private string? lastForgotten;

    /// <summary>After new installations, resets the containers and lets the server see their updates as pending.</summary>
    public async Task Forget(IEnumerable<int> vmids, Func<Task> reset)
    {
        var installations = await server.Get("/api/patches?mode=apply&per_page=1");
        var newest = installations.EnumerateArray().Select(task => task.GetProperty("operation_id").GetString()).FirstOrDefault();
        if (newest == lastForgotten)
        {
            return;
        }

        await reset();
        await Task.WhenAll(vmids.Select(CheckWhileHeld));
        lastForgotten = newest;
    }

    // What a user holds already gets no second hold.
    private async Task CheckWhileHeld(int vmid)
    {
        var hold = await Post(Holds, new { agent_id = $"lxc-{vmid}", package_names = (string[])["*"] });
        var check = await Post("/api/patches", new { agent_id = $"lxc-{vmid}", mode = "dry-run" });
        while ((await server.Get($"/api/patches/{check}")).GetProperty("status").GetString() is "pending" or "running")
        {
            await Task.Delay(200);
        }

        (await server.Http.DeleteAsync($"{Holds}/{hold}")).EnsureSuccessStatusCode();
    }

    private async Task<string> Post(string path, object request)
    {
        using var answer = (await server.Http.PostAsJsonAsync(path, request)).EnsureSuccessStatusCode();
        var body = await answer.Content.ReadFromJsonAsync<JsonElement>();
        return (body.TryGetProperty("operation_id", out var id) ? id : body.GetProperty("id")).GetString()!;
    }
}
