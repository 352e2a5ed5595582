using System.Text.Json;

namespace NannyOrleans.Bench.Patch;

/// <summary>Keeps the server from taking a reset for the owner's rollback, which would hold the last round's updates.</summary>
internal sealed class ServerMemory(BenchServer server)
{
    private const string Holds = "/api/packages/exceptions";

    private string? lastForgotten;
    private string[]? guests;

    /// <summary>After new installations, resets the containers and lets the server see their updates as pending.</summary>
    public async Task Forget(IEnumerable<int> vmids, Func<Task> reset)
    {
        // Generated agents come later, and reuse these VMIDs.
        guests ??= await Task.WhenAll(vmids.Select(FindId));
        var installations = await server.Get("/api/patches?mode=apply&per_page=1");
        var newest = installations.EnumerateArray().Select(task => task.GetProperty("operation_id").GetString()).FirstOrDefault();
        if (newest == lastForgotten)
        {
            return;
        }

        await reset();
        await Task.WhenAll(guests.Select(CheckWhileHeld));
        lastForgotten = newest;
    }

    private async Task<string> FindId(int vmid) => (await server.Get($"/api/agents/lxc-{vmid}")).GetProperty("id").GetString()!;

    // What a user holds already gets no second hold.
    private async Task CheckWhileHeld(string guest)
    {
        var hold = await Post(Holds, new { agent_id = guest, package_names = (string[])["*"] });
        var check = await Post("/api/patches", new { agent_id = guest, mode = "dry-run" });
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
