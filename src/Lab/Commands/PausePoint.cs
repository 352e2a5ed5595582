namespace NannyOrleans.Lab.Commands;

/// <summary>
/// Holds a command at one of its steps while <c>state/pause-VMID-STEP</c> exists, so that a test can kill something there.
/// </summary>
internal static class PausePoint
{
    public static void Pass(LabHost host, int vmid, string step)
    {
        var file = $"{host.Directory.Path}/state/pause-{vmid}-{step}";
        if (File.Exists(file)) { LabDirectory.Replace($"{file}.reached", $"{Environment.ProcessId}"); }
        while (File.Exists(file)) { Thread.Sleep(50); }
    }
}
