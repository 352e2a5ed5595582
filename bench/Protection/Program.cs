using System.Diagnostics;
using System.Text.Json;
using NannyOrleans.Bench;

// What a snapshot, the probes with their usual two seconds to settle, and the snapshot's removal add to an update: real containers, with
// and without in turns. The lab's stand-ins for Proxmox VE's commands are in the difference too.
const int Pairs = 7;
using var server = await BenchServer.Start();
await using var host = await LabHost.Up(2 * Pairs);
await host.StartAgent(server, discoverySeconds: 300, metricsSeconds: 30);
while ((await server.Get("/api/agents?filter=proxmox_type=='lxc'")).GetArrayLength() < 2 * Pairs)
{
    await Task.Delay(200);
}

var (plain, guarded) = (new List<double>(), new List<double>());
for (var vmid = 100; vmid < 100 + (2 * Pairs); vmid += 2)
{
    plain.Add(await Update(vmid, "none"));
    guarded.Add(await Update(vmid + 1, "snapshot"));
}

Figures.Say($"Medians of {Pairs}: {Figures.Median(plain):F2} s without protection, {Figures.Median(guarded):F2} s with it.");
Figures.AtMost("protection-added", Figures.Median(guarded) - Figures.Median(plain), "s", 3);
Figures.Print();

async Task<double> Update(int vmid, string method)
{
    await host.RunLab("conf", $"{vmid}", "rootfs", $"local-lvm:vm-{vmid}-disk-0,size=4G");
    var watch = Stopwatch.StartNew();
    using var answer = await server.Http.PostAsJsonAsync(
        "/api/patches", new { agent_id = $"{vmid}", mode = "apply", protection = new { method, keep_days = 0 } });
    JsonElement patch;
    while ((patch = await server.Get($"{answer.Headers.Location}")).GetProperty("status").GetString() is "pending" or "running")
    {
        await Task.Delay(20);
    }

    return patch.GetProperty("status").GetString() is "succeeded"
        ? watch.Elapsed.TotalSeconds
        : throw new InvalidOperationException($"{patch}");
}
