using System.Diagnostics;
using System.Runtime.InteropServices;
using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>
/// Debian's own kernel with LVM under QEMU's software emulation. It has one empty disk with the volume group <c>pve</c>, and no network.
/// Commands go in through a serial port.
/// </summary>
public sealed class EmulatedMachine() : EmulatedSystem("thin-pool")
{
    protected override string[] Hardware(string system) =>
        ["-no-reboot", "-m", "256", "-drive", "file=disk,format=raw,if=virtio,cache=unsafe"];

    // Writes to a full pool fail after a second, not after a minute.
    protected override Task Prepare() => Run("echo 1 >/sys/module/dm_thin_pool/parameters/no_space_timeout && vgcreate -s 1M pve /dev/vda");
}

/// <summary>A system of <c>nanny-lab bases</c> under QEMU's software emulation, with one processor and no network.</summary>
public abstract class EmulatedSystem(string name) : IAsyncLifetime
{
    private const string Qemu = "/usr/bin/qemu-system-x86_64";

    // Prints the machine's answer up to the line with the exit code. Without a line it waits for the machine's first word.
    private const string Client = """
        #!/bin/sh
        cd "$(dirname "$0")" || exit
        exec 3<>port.out
        [ $# -eq 0 ] || printf '%s\n' "$*" >port.in
        while IFS= read -r line <&3; do
            case $line in '#exit '*) exit "${line#* }" ;; esac
            printf '%s\n' "$line"
        done
        exit 125
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private string? directory;
    private Process? qemu;

    /// <summary>Why there is no such machine here; null when there is.</summary>
    public static string? Missing =>
        Environment.IsPrivilegedProcess && File.Exists(Qemu) && RuntimeInformation.OSArchitecture is Architecture.X64
            ? null
            : "An emulated machine needs root on amd64 and the Debian package qemu-system-x86.";

    /// <summary>The program that runs its arguments as a line of shell in the machine. One may run at a time.</summary>
    public string Program => $"{directory}/run";

    /// <summary>QEMU's working directory.</summary>
    protected string Folder => directory!;

    /// <summary>
    /// True to start a new QEMU for each boot. One that keeps running spends minutes discarding the code that it had translated.
    /// </summary>
    protected virtual bool RestartsQemu => false;

    public async ValueTask InitializeAsync()
    {
        if (Missing is not null)
        {
            return;
        }

        var system = (await Cli.Wrap(BuiltProgram.Of("Lab")).WithArguments(["bases", name]).ExecuteBufferedAsync()).StandardOutput;
        directory = Directory.CreateTempSubdirectory("nannyagent-qemu-").FullName;
        await File.WriteAllTextAsync(Program, Client);
        File.SetUnixFileMode(Program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await Cli.Wrap("sh").WithArguments(["-ec", $"mkfifo port.in port.out; {DiskCommand(system.Trim())}"])
            .WithWorkingDirectory(directory).ExecuteAsync();

        // QEMU 7.2 can corrupt the flags when it emulates cmpxchg16b.
        string[] arguments =
        [
            "-accel", "tcg", "-cpu", "qemu64,-cx16", "-nodefaults", "-nic", "none", "-display", "none", .. Hardware(system.Trim()),
            .. Boot(system.Trim()), "-chardev", "file,id=console,path=console,append=on", "-serial", "chardev:console",
            "-serial", "pipe:port",
        ];
        var launcher = RestartsQemu ? """while "$@" -no-reboot; do :; done; exit 1""" : """exec "$@" """;
        qemu = Process.Start(new ProcessStartInfo("sh", ["-c", launcher, "sh", Qemu, .. arguments]) { WorkingDirectory = directory })!;
        await Booted();
        await Prepare();
    }

    /// <summary>Waits for the machine's first word after a start.</summary>
    public Task Booted() => Must([]);

    /// <summary>Runs a line of shell that must succeed, and gives what it printed.</summary>
    public Task<string> Run(string line) => Must([line]);

    /// <summary>Runs a line of shell that must fail, and gives what it printed.</summary>
    public Task<string> Fails(string line) => Must([$"! {line}"]);

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (qemu is not null)
        {
            qemu.Kill(entireProcessTree: true);
            await qemu.WaitForExitAsync();
            qemu.Dispose();
        }

        if (directory is not null)
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>QEMU's arguments for memory, disks and devices.</summary>
    protected abstract string[] Hardware(string system);

    /// <summary>The line of shell that creates its disks.</summary>
    protected virtual string DiskCommand(string system) => "truncate -s 40G disk";

    /// <summary>QEMU's arguments for what it boots.</summary>
    protected virtual string[] Boot(string system) =>
        ["-kernel", $"{system}/vmlinuz", "-initrd", $"{system}/initrd", "-append", "console=ttyS0 quiet panic=-1"];

    /// <summary>What is done once it has booted.</summary>
    protected abstract Task Prepare();

    private async Task<string> Must(string[] line)
    {
        using var limit = new CancellationTokenSource(Limit);
        var running = Cli.Wrap(Program).WithArguments(line).WithValidation(CommandResultValidation.None)
            .ExecuteBufferedAsync(limit.Token).Task;
        await Task.WhenAny(running, qemu!.WaitForExitAsync(limit.Token));
        if (qemu.HasExited)
        {
            await limit.CancelAsync();
            Assert.Fail($"QEMU has ended with {qemu.ExitCode}: {await File.ReadAllTextAsync($"{directory}/console")}");
        }

        var result = await running;
        await limit.CancelAsync();
        Assert.True(result.ExitCode is 0, $"{string.Concat(line)} ended with {result.ExitCode}: {result.StandardOutput}");
        return result.StandardOutput;
    }
}
