using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Agent.Tests.Inventories;

/// <summary>Whether the next kernel has what the running one uses.</summary>
public sealed class KernelReadinessTests : IDisposable
{
    private const string Old = "6.17.4-1-pve";
    private const string New = "7.0.14-1-pve";

    private readonly LabHost host = new();

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("updates/dkms/nvidia-uvm.ko.xz: kernel/i915.ko\nupdates/dkms/i915.ko:\n", true, null)]
    [InlineData("updates/dkms/nvidia-uvm.ko.xz:\nupdates/dkms/i915.ko:\n", false, "has no initrd")]
    [InlineData("kernel/x.ko: updates/dkms/nvidia-uvm.ko\nupdates/dkms/i915.ko:\n", true, $"not built for kernel {New}: nvidia_uvm.")]
    [InlineData("updates/dkms/nvidia-uvm.ko:\nkernel/drivers/gpu/i915.ko:\n", true, $"not built for kernel {New}: i915.")]
    [InlineData(null, true, "can't be listed")]
    public async Task Each_loaded_module_from_outside_the_kernel_must_exist(string? modules, bool hasInitrd, string? problem)
    {
        host.Write(
            "proc/modules", "nvidia_uvm 5 0 - Live 0x0 (POE)\ni915 5 0 - Live 0x0 (OE)\ne1000e 5 0 - Live 0x0\nzavl 5 0 - Live 0x0 (PO)\n");
        host.Write(
            $"lib/modules/{Old}/modules.dep", "updates/dkms/nvidia-uvm.ko:\nupdates/dkms/i915.ko:\nkernel/e1000e.ko:\nzfs/zavl.ko:\n");
        host.Write($"boot/initrd.img-{Old}", "old");
        host.Write($"boot/initrd.img-{New}", hasInitrd ? "new" : string.Empty);
        if (modules is not null)
        {
            host.Write($"lib/modules/{New}/modules.dep", modules);
        }

        var found = await new KernelReadiness(host.Host).FindProblem(Old, New, default);

        Assert.Equal(problem is null, found is null);
        Assert.Contains(problem ?? string.Empty, found ?? string.Empty, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("updates/dkms/nvidia-current.ko:\nupdates/dkms/nvidia-current-uvm.ko:\n", true)]
    [InlineData("updates/dkms/nvidia-current.ko:\n", false)]
    public async Task Modules_whose_files_DKMS_has_renamed_are_compared_by_their_files(string modules, bool isReady)
    {
        host.Write("proc/modules", "nvidia 5 0 - Live 0x0 (POE)\nnvidia_uvm 5 0 - Live 0x0 (POE)\n");
        host.Write($"lib/modules/{Old}/modules.dep", "updates/dkms/nvidia-current.ko:\nupdates/dkms/nvidia-current-uvm.ko:\n");
        host.Write($"lib/modules/{New}/modules.dep", modules);
        host.Write($"boot/initrd.img-{New}", "new");

        Assert.Equal(isReady, await new KernelReadiness(host.Host).FindProblem(Old, New, default) is null);
    }

    /// <summary>What Debian's own DKMS, dpkg and kernel packages have left behind.</summary>
    [BeforeRelease] // It needs the base system of the boot loaders.
    [Theory]
    [InlineData("no-headers", false, "acpi_call")]
    [InlineData("failed-build", true, "has no initrd")]
    public async Task A_module_that_DKMS_has_not_built_is_noticed(string outcome, bool isUnfinished, string problem)
    {
        Assert.SkipWhen(EmulatedSystem.Missing is not null, EmulatedSystem.Missing ?? string.Empty);
        var built = await Cli.Wrap(BuiltProgram.Of("Lab")).WithArguments(["bases", "boot-loaders"]).ExecuteBufferedAsync();
        var system = built.StandardOutput.Trim();
        await Cli.Wrap("cp").WithArguments(["-r", $"{system}/{outcome}/.", host.Directory]).ExecuteAsync();
        host.Write("proc/modules", "acpi_call 12288 0 - Live 0x0000000000000000 (OE)\n");
        var (old, next) = ((await File.ReadAllTextAsync($"{system}/old")).Trim(), (await File.ReadAllTextAsync($"{system}/new")).Trim());

        Assert.Contains(problem, await new KernelReadiness(host.Host).FindProblem(old, next, default), StringComparison.Ordinal);
        Assert.Equal(isUnfinished, new UnfinishedPackages(host.Host).Read());
    }
}
