using CliWrap;
using NannyOrleans.Lab.Commands;

namespace NannyOrleans.Lab.Hosts;

/// <summary>A host's kernels, as GRUB and <c>proxmox-boot-tool</c> see them.</summary>
internal sealed class HostKernels(string root)
{
    /// <summary>Puts a kernel into <c>/boot</c> and into GRUB's menu, unless it is there.</summary>
    public void Add(params string[] releases)
    {
        var missing = Array.FindAll(releases, release => !File.Exists($"{root}/boot/vmlinuz-{release}"));
        Directory.CreateDirectory($"{root}/boot");
        foreach (var release in missing)
        {
            LabDirectory.Replace($"{root}/boot/vmlinuz-{release}", "", LabDirectory.Readable);
            LabDirectory.Replace($"{root}/boot/initrd.img-{release}", $"initrd of {release}\n", LabDirectory.Readable);
        }

        if (missing is not [])
        {
            UpdateGrub();
        }
    }

    /// <summary>Removes the pin for the next boot, as each boot does.</summary>
    public void UnpinNextBoot()
    {
        if (File.Exists($"{root}/etc/kernel/next-boot-pin"))
        {
            File.Delete($"{root}/etc/kernel/next-boot-pin");
            UpdateGrub();
        }
    }

    /// <summary>Runs <c>proxmox-boot-tool</c>.</summary>
    public Answer RunBootTool(string[] words)
    {
        switch (words)
        {
            case ["refresh"]:
                UpdateGrub();
                return Answer.Says("No /etc/kernel/proxmox-boot-uuids found, skipping ESP sync.\n");
            case ["kernel", "unpin", "--next-boot"]:
                UnpinNextBoot();
                return Answer.Says("Removed /etc/kernel/next-boot-pin.\n");
            case ["kernel", "pin", var kernel, "--next-boot"] when File.Exists($"{root}/boot/vmlinuz-{kernel}"):
                LabDirectory.Replace($"{Directory.CreateDirectory($"{root}/etc/kernel").FullName}/next-boot-pin", kernel + "\n");
                UpdateGrub();
                return Answer.Says("Pinned for next boot only.\n");
            default:
                return Answer.Dies(1, "nanny-lab: this lab pins an installed kernel for the next boot, and nothing else");
        }
    }

    private void UpdateGrub() => Cli.Wrap("/bin/sh").WithArguments(["-c", Resource.Text("layer/update-grub.sh"), "update-grub", root])
        .ExecuteAsync().Task.GetAwaiter().GetResult();
}
