namespace NannyOrleans.Bench.Applications;

/// <summary>The result of the owner's manual rollback after an update has erased the data.</summary>
internal sealed record Recovery(bool IsComplete, string Text)
{
    /// <summary>Rolls back to the guest's oldest snapshot, which must be from the first night, and reads the earlier writes.</summary>
    public static async Task<Recovery> RollBack(CaseGuest guest, Site site, Product product, string logs)
    {
        var snapshot = Directory.GetFiles(site.Lab.GetFolder(guest.Guest), "snapshot-*.tar").MinBy(File.GetLastWriteTimeUtc);
        if (snapshot is null)
        {
            return new(false, "no snapshot was kept");
        }

        var began = (await Command.Run("stat", "--format", "%W", snapshot)).Trim();
        var name = Path.GetFileNameWithoutExtension(snapshot)["snapshot-".Length..];
        try
        {
            await product.RunCtl($"nannyctl rollback {guest.Guest} --to {name} --yes");
        }
        catch (InvalidOperationException)
        {
            return new(false, "the rollback failed");
        }

        var application = guest.Case.Application;
        var check = await Command.Try([
            "nsenter", $"--net={site.Network}", "env", $"PYTHONPATH={Scripts.GetPath("")}",
            "python3", "-B", $"{Round.ScriptFolder}/recovered.py", $"{logs}/timeline.txt",
            guest.Guest.Name, $"10.99.0.{guest.Guest.Vmid}", $"{application.Port}", application.Protocol, began]);
        return new(check.ExitCode is 0, (check.Output + check.Errors).Trim());
    }
}
