using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class ProtectionTests
{
    [Fact]
    public async Task A_rollback_after_its_time_is_refused_and_runs_no_command()
    {
        using var host = new LabHost();
        var job = RunningAgent.Job(new("apt-update.sh", new string('a', 64)));
        var (name, clock, now) = (RestorePoint.NameFor(job.Id), TimeProvider.System, DateTimeOffset.UtcNow);
        host.Container(100, $"parent: {name}\n\n[{name}]\n#{GuestSnapshots.Description(now, "admin")}\nsnaptime: 1000\n");
        host.Command("pct", ": >$root/called");
        var guest = new PveGuest(new(host.Host, NodeName.Parse("pve1"), new(Eventually.Limit), clock, default), job.Vmid);
        var steps = new JobSteps(host.Host, new JobJournal(host.Host, clock).Add(job), clock, default);
        var by = new Protection().RollbackBy(new(name, now.AddMinutes(-30)), update: TimeSpan.FromMinutes(4));
        Assert.StartsWith("the snapshot is too old", (await new GuestRollback(guest, steps).Run(name, by, null)).NoRollback);
        Assert.False(File.Exists(host.Host.At("/called")));
    }

    [Fact]
    public async Task A_command_of_the_server_runs_only_where_the_host_allows_custom_scripts()
    {
        using var host = LabHost.Machine();
        var order = new ProtectionOrder(new() { Probes = [new() { Command = "true" }] }, "admin");
        var job = new Diagnose(JobId.Parse(RunningAgent.AgentUlid), 60, null) { Protection = order };
        var entry = new JobJournal(host.Host, TimeProvider.System).Add(job);
        using var handler = new ProtectionHandler(host.Host, null, null!, null!, TimeProvider.System);
        await handler.Run(job, entry, null!, default);
        Assert.Contains("custom_scripts: true", entry.End!.Detail);
    }

    [Fact]
    public async Task A_pages_status_its_certificate_and_the_name_in_that_are_judged_apart()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=shop.invalid", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var probe = new Probe { Url = $"https://shop.invalid:{((IPEndPoint)listener.LocalEndpoint).Port}/", Status = 200 };
        var probing = new MachineNetwork([IPAddress.Loopback], null).Run(probe, default);
        await using var tls = new SslStream((await listener.AcceptTcpClientAsync()).GetStream());
        await tls.AuthenticateAsServerAsync(certificate);
        await tls.ReadAtLeastAsync(new byte[4096], 1);
        await tls.WriteAsync("HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
        Assert.Equal(["status 302", null, "expired or untrusted"], (await probing).Select(one => one.Problem));
    }
}
