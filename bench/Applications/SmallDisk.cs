namespace NannyOrleans.Bench.Applications;

/// <summary>Limits a guest's free space by moving its directory to a file system of its own, which the lab unmounts at its end.</summary>
internal sealed class SmallDisk(string folder) : IAsyncDisposable
{
    private readonly PeriodicTimer timer = new(TimeSpan.FromMilliseconds(100));
    private Task resizing = Task.CompletedTask;

    /// <summary>Moves the files of a stopped guest.</summary>
    public Task Mount() => Command.Run(
        "/bin/sh", "-ec",
        """mv "$0" "$0.old"; mkdir "$0"; mount -t tmpfs -o size=4g tmpfs "$0"; cp -a "$0.old/." "$0"; rm -r "$0.old";""", folder);

    public void LeaveFree(int mebibytes)
    {
        var drive = new DriveInfo(folder);
        resizing = KeepSize(drive.TotalSize - drive.TotalFreeSpace + (mebibytes * 1024L * 1024));
    }

    public async ValueTask DisposeAsync()
    {
        timer.Dispose();
        await resizing;
    }

    // The lab keeps snapshots in the same directory, whereas real ones take no space on the guest's disk.
    private async Task KeepSize(long guestBytes)
    {
        long current = 0;
        while (await timer.WaitForNextTickAsync())
        {
            var wanted = guestBytes + new DirectoryInfo(folder).GetFiles("snapshot-*").Where(file => file.Exists).Sum(file => file.Length);
            if (wanted != current)
            {
                await Command.Run("mount", "-o", $"remount,size={wanted}", folder);
                current = wanted;
            }
        }
    }
}
