using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Guests;

/// <summary>What a real guest has written: the upper directory of its overlay, which snapshots and backups keep and put back.</summary>
internal sealed class GuestDisk(LabDirectory directory, bool isContainer, int vmid)
{
    private readonly string folder = isContainer ? directory.Container(vmid) : $"{directory.Roots}/vm{vmid}";

    public string SnapshotFile(string name) => $"{folder}/snapshot-{name}.tar";

    public void Keep(string archive)
    {
        Directory.CreateDirectory($"{folder}/upper");
        string[] parts = ["upper", "base", "way.sh", Bridge.Mark];

        // 1: a file changed while it was read, as one does at a crash.
        if (Tar(["-cf", archive, .. parts.Where(part => Path.Exists($"{folder}/{part}"))]) > 1) { throw new LabFailure($"tar: {archive}"); }
    }

    /// <summary>Of a stopped guest; false when the archive is damaged.</summary>
    public bool PutBack(string archive)
    {
        foreach (var part in new[] { "upper", "olwork" }.Where(part => Directory.Exists($"{folder}/{part}")))
        {
            Directory.Delete($"{folder}/{part}", recursive: true);
        }

        Directory.CreateDirectory($"{folder}/olwork");
        Directory.CreateDirectory($"{folder}/rootfs");
        return Tar(["-xf", archive]) is 0;
    }

    // overlayfs marks a replaced directory with an attribute.
    private int Tar(string[] words) => Cli.Wrap(Programs.Need("tar", "tar"))
        .WithArguments(["-C", folder, "--numeric-owner", "--xattrs", "--xattrs-include=*", .. words])
        .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync().Task.GetAwaiter().GetResult().ExitCode;
}
