using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using NannyOrleans.AppSource;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The source in <c>tests/AppSource</c>, of which the product knows nothing but its line in the list.</summary>
public sealed class AddedSourceTests
{
    [ModuleInitializer] // before any silo of this process reads the list
    internal static void AddSource() => UpdateSourceList.Add(Apps.Kind);

    [Theory]
    [InlineData("nanny-test-shop", "app")]
    [InlineData("dockerd", "compose")]
    [InlineData("podman", "podman")]
    public async Task The_script_for_packages_finds_a_source_by_its_program(string program, string source)
    {
        using var programs = new DataDirectory();
        Assert.DoesNotContain("app", await SeenByScript(programs.Path));

        await File.WriteAllTextAsync(programs.PathOf(program), "#!/bin/sh\n", TestContext.Current.CancellationToken);
        File.SetUnixFileMode(programs.PathOf(program), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Assert.Contains(source, await SeenByScript(programs.Path));
    }

    [Fact]
    public async Task It_is_checked_daily_where_a_check_has_seen_it_and_gets_its_own_holds()
    {
        await using var fleet = await InProcessFleet.Start(updateChecks: "daily");
        var checks = new ConcurrentDictionary<string, (string Machine, PatchJob Job)>();
        var script = new ScriptReference("app-update.sh", new('e', 64)) { Signature = "c2ln", Signer = ScriptSigner.Custom };
        await fleet.Grains.GetGrain<ICustomScriptsGrain>(0)
            .Add(new(script, PlatformFamily.Unknown, null, 3, "admin", fleet.Now) { OsId = "app" }, "one");
        fleet.OldCode.Findings["shop"] = """{"sources_seen":["app","made-up","packages","release","app"]}""";
        fleet.OtherSources = (machine, job) => job is PatchJob { Source: not null } patch ? Task.FromResult(Play(machine, patch)) : null;
        await fleet.AddCluster(1, Guest("shop"), Guest("plain"));
        fleet.Agents[0].Host.Capabilities = [Capability.Protection, Capability.Applications];
        await fleet.ConnectHosts();

        var listed = await ItsLedger();
        Assert.Single(listed!.Applications!);
        Assert.Equal(["app"], (await fleet.Machine("shop")).Guest!.Patches!.SourcesSeen);
        Assert.False(listed!.Applications![0].Held);

        await fleet.Hold("shop", "app:shop/web");
        await fleet.Hold("shop", "openssl");
        await fleet.SetClockTo(fleet.Now.AddHours(2));
        await fleet.Pass(TimeSpan.FromSeconds(5));
        Assert.Single(checks);

        await fleet.SetClockTo(fleet.Now.AddDays(1));
        var again = await ItsLedger();
        Assert.NotEqual(listed.Operation, again!.Operation);
        Assert.True(again!.Applications![0].Held);
        Assert.Equal(["app:shop/web"], checks[again.Operation.Value].Job.Exclusions);
        Assert.Equal(["shop app", "shop app"], checks.Values.Select(check => $"{check.Machine} {check.Job.Source}"));

        async Task<PatchState?> ItsLedger() => (await fleet.Machine("shop")).Guest!.Updates.Of("app");

        JobReport Play(string machine, PatchJob job)
        {
            checks[job.Id.Value] = (machine, job);
            string[] none = [];
            object[] applications = [new { name = "app:shop/web", state = "current", installed = "1", newest = "1" }];
            var document =
                new { mode = job.Mode, packages = none, applications, kept_back = none, held = none, removed = none, failed = none };
            return new(job.Id, JobOutcome.Succeeded, null)
            {
                StartedAt = fleet.Now,
                CompletedAt = fleet.Now,
                StandardOutput = JsonSerializer.Serialize(document),
            };
        }
    }

    // The catalogue's script as an agent gets it, with a call of the one function in place of its last line.
    private static async Task<string[]> SeenByScript(string programs)
    {
        var script = Encoding.UTF8.GetString(ScriptCatalogue.Find("apt-update.sh")!.Content.Span).TrimEnd();
        var start = new ProcessStartInfo("/bin/sh") { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var shell = Process.Start(start)!;
        await shell.StandardInput.WriteAsync($"{script[..script.LastIndexOf('\n')]}\nhost=; PATH={programs}:$PATH; sources_seen\n");
        shell.StandardInput.Close();
        var seen = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
        return JsonSerializer.Deserialize<string[]>($"[{seen}]")!;
    }
}
