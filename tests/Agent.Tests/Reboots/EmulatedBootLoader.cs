using System.Globalization;
using System.IO.Compression;
using System.Net.Sockets;
using System.Text;
using CliWrap;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Tests.Protections;

namespace NannyOrleans.Agent.Tests.Reboots;

/// <summary>GRUB with <c>/boot</c> on LVM, as Proxmox VE's installer sets it up by default.</summary>
public sealed class GrubOnLvm : EmulatedBootLoader
{
    protected override string Installation => $"{MountEmptyEsp} && grub-install --removable --no-uefi-secure-boot && update-grub";
}

/// <summary>The same with Secure Boot: the firmware has Microsoft's keys, and starts Debian's signed shim, GRUB and kernels.</summary>
public sealed class SecureGrubOnLvm : EmulatedBootLoader
{
    protected override string Installation => $"{MountEmptyEsp} && grub-install --no-nvram --uefi-secure-boot --bootloader-id=debian "
        + "&& cd /boot/efi/EFI && mkdir BOOT && cp debian/shimx64.efi BOOT/BOOTX64.EFI && cp debian/grubx64.efi BOOT && update-grub";

    protected override string Firmware => "OVMF_CODE_4M.secboot.fd";

    protected override string[] Hardware(string system) =>
        ["-machine", "q35,smm=on", "-global", "driver=cfi.pflash01,property=secure,value=on", .. base.Hardware(system)];

    // The first boot is unsigned, so the keys come with the second. The QEMU that is running keeps the file that it has opened.
    protected override async Task Prepare()
    {
        await Cli.Wrap("sh").WithWorkingDirectory(Folder)
            .WithArguments(["-c", "rm variables && qemu-img convert -O qcow2 /usr/share/OVMF/OVMF_VARS_4M.ms.fd variables"]).ExecuteAsync();
        await base.Prepare();
        Assert.Contains("Secure boot enabled", await Run("dmesg | grep -i secure"), StringComparison.Ordinal);
    }
}

/// <summary>systemd-boot with the kernels on the ESP, as Proxmox VE has it for ZFS.</summary>
public sealed class SystemdBoot : EmulatedBootLoader
{
    protected override string Installation => "mount /dev/vda1 /boot/efi && rm /boot/efi/first-* /boot/efi/loader/entries/* "
        + "&& umount /boot/efi && echo 1AB0-1AB0 >/etc/kernel/proxmox-boot-uuids";

    internal override async Task<BootEntry?> ReadDefault()
    {
        await Run("mkdir -p /mnt");
        var listing = await Execute(["unshare", "--mount", "sh", "-c", BootPartition.ListScript, "sh", "/dev/disk/by-uuid/1AB0-1AB0"]);
        Assert.Null(listing.Problem);
        return new BootPartition(listing.Output).FindDefault(isUefi: true, chosenInMenu: null);
    }
}

/// <summary>
/// A UEFI machine with a real boot loader and two of Debian's kernels, which runs the older one and has no pin. Only
/// <c>proxmox-boot-tool</c> is a stand-in.
/// </summary>
public abstract class EmulatedBootLoader() : EmulatedSystem("boot-loaders")
{
    /// <summary>The command of the script under test.</summary>
    public const string Script = "sh /lab/boot-once.sh";

    public const string State = "/etc/nannyagent/boot-once";

    protected const string MountEmptyEsp =
        "echo 'UUID=1AB0-1AB0 /boot/efi vfat defaults 0 0' >>/etc/fstab && mount /boot/efi && rm -r /boot/efi/*";

    /// <summary>A command that never answers, so that the next answer is the first word of the next boot.</summary>
    private const string RebootCommand = "systemctl reboot --force; sleep 1000";

    // Programs start three times as fast at fixed addresses, because QEMU can then reuse their translation.
    private const string FastOptions = "norandmaps cryptomgr.notests";

    public string Old { get; private set; } = string.Empty;

    public string New { get; private set; } = string.Empty;

    /// <summary>The line of shell that installs the boot loader.</summary>
    protected abstract string Installation { get; }

    protected virtual string Firmware => "OVMF_CODE_4M.fd";

    protected override bool RestartsQemu => true;

    public Task Reboot() => Run(RebootCommand);

    /// <summary>Resets the machine without writing anything more, and waits for its next boot.</summary>
    public Task CutPower() => Run("echo b >/proc/sysrq-trigger; sleep 1000");

    public async Task<string> ReadKernel() => (await Run("uname -r")).Trim();

    /// <summary>Reboots, and resets the machine once its console has shown a text.</summary>
    public async Task RebootAndResetAt(string text)
    {
        var shownBefore = (await ReadConsole()).Length;
        var rebooting = Reboot();
        while (!rebooting.IsCompleted && !(await ReadConsole())[shownBefore..].Contains(text, StringComparison.Ordinal))
        {
            await Task.Delay(200);
        }

        Assert.False(rebooting.IsCompleted, $"It has booted without showing {text}.");
        await TellQemu("system_reset");
        await rebooting;
    }

    public Task<string> ReadConsole() => File.ReadAllTextAsync($"{Folder}/console");

    /// <summary>Saves the whole machine, with its memory and its firmware's variables.</summary>
    public Task Save(string name) => TellQemu($"savevm {name}");

    public Task Restore(string name = "ready") => TellQemu($"loadvm {name}");

    public async Task Upload(ReadOnlyMemory<byte> content, string path)
    {
        using var packed = new MemoryStream();
        await using (var packing = new GZipStream(packed, CompressionLevel.Optimal))
        {
            await packing.WriteAsync(content);
        }

        foreach (var part in Convert.ToBase64String(packed.ToArray()).Chunk(1000))
        {
            await Run($"echo {new string(part)} >>/run/packed");
        }

        await Run($"base64 -d /run/packed | gunzip >{path} && rm /run/packed");
    }

    /// <summary>Runs a program as the agent does: it may fail, and its two outputs are kept apart.</summary>
    internal async Task<ProgramEnd> Execute(string[] command)
    {
        var line = string.Join(' ', command.Select(word => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'"));
        var answer = (await Run($"echo {Convert.ToBase64String(Encoding.UTF8.GetBytes(line))} | base64 -d >/run/command; "
            + "sh /run/command >/run/output 2>/run/error; echo $?; base64 -w0 /run/output; echo; base64 -w0 /run/error; echo")).Split('\n');
        var (code, output, error) = (int.Parse(answer[0], CultureInfo.InvariantCulture), Decode(answer[1]), Decode(answer[2]));
        TestContext.Current.TestOutputHelper?.WriteLine($"{line} ended with {code}:\n{output}{error}");
        return new(code, output, error, code is 0 ? null : $"{command[0]}: exit code {code}: {error}");

        static string Decode(string text) => Encoding.UTF8.GetString(Convert.FromBase64String(text));
    }

    /// <summary>Reads the boot loader's default entry with the agent's parsers.</summary>
    internal virtual async Task<BootEntry?> ReadDefault()
    {
        var files = (await Run("ls -1 /boot")).Split('\n');
        return GrubMenu.FindDefault(await Run("cat /boot/grub/grub.cfg"), await Run("cat /boot/grub/grubenv; echo"), files.Contains);
    }

    protected override string DiskCommand(string system) => $"qemu-img create -q -f qcow2 -F raw -b {system}/disk disk "
        + "&& qemu-img convert -O qcow2 /usr/share/OVMF/OVMF_VARS_4M.fd variables";

    // The network card has a link, and reaches nothing.
    protected override string[] Hardware(string system) =>
    [
        "-m", "384", "-drive", "file=disk,format=qcow2,if=virtio,cache=unsafe", "-netdev", "user,id=net,restrict=on,ipv6=off",
        "-device", "virtio-net-pci,netdev=net,romfile=", "-qmp", "unix:monitor,server=on,wait=off",
    ];

    protected override string[] Boot(string system) =>
    [
        "-drive", $"if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/{Firmware}",
        "-drive", "if=pflash,format=qcow2,file=variables",
        "-smbios", $"type=11,value=io.systemd.boot.kernel-cmdline-extra={FastOptions}",
    ];

    protected override async Task Prepare()
    {
        await Run($"sed -i 's/quiet/& {FastOptions}/' /etc/kernel/cmdline /etc/default/grub");
        (Old, New) = ((await Run("cat /lab/old")).Trim(), (await Run("cat /lab/new")).Trim());
        await Upload(BuiltInScripts.Read("boot-once.sh"), "/lab/boot-once.sh");
        await Run($"{Installation} && proxmox-boot-tool kernel pin {Old} && proxmox-boot-tool refresh");
        await Reboot();
        await Run("proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh && sync");
        Assert.Equal(Old, await ReadKernel());
        await Save("ready");
    }

    private async Task TellQemu(string command)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint($"{Folder}/monitor"));
        await using var stream = new NetworkStream(socket);
        using var reader = new StreamReader(stream);
        await using var writer = new StreamWriter(stream) { AutoFlush = true };
        await writer.WriteLineAsync("""{"execute":"qmp_capabilities"}""");
        await writer.WriteLineAsync($$"""{"execute":"human-monitor-command","arguments":{"command-line":"{{command}}"},"id":"last"}""");
        string? answer;
        do
        {
            answer = await reader.ReadLineAsync();
        }
        while (answer?.Contains("\"last\"", StringComparison.Ordinal) is false);

        Assert.Contains("\"return\": \"\"", answer, StringComparison.Ordinal);
    }
}
