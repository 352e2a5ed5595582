namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The commands that equal the dashboard's setup checklist.</summary>
internal static class Checklist
{
    /// <param name="rebootsGuests">The box that reboots guests after the weekly update, which is ticked by default.</param>
    /// <param name="hasSetupCommand">False for a baseline that is older than <c>nannyctl setup</c>.</param>
    /// <param name="now">The start of the night.</param>
    public static string[] ListCommands(bool rebootsGuests, bool hasSetupCommand, DateTime now)
    {
        // The judge starts each run. No window may open by itself, and at 07:00 the next one is farthest away.
        var hoursBehindUtc = ((now.Hour - 7 + 12) % 24) - 12;
        var zone = $"Etc/GMT{hoursBehindUtc:+0;-0}";
        var setup = hasSetupCommand ? "setup --yes" : "schedule preset --nightly-security --protect --remove-old-kernels";
        if (rebootsGuests)
        {
            setup += hasSetupCommand ? " --reboot-guests" : " --restart-guests --reboot-server";
        }
        else if (hasSetupCommand)
        {
            setup += " --reboot-guests false";
        }

        return
        [
            $"nannyctl {setup} --time-zone {zone}",
            $"nannyctl schedule set hosts --when 'first {now.AddDays(4).DayOfWeek} at 03:00'",
            "nannyctl coverage accept --yes",
            "nannyctl notification target set owner --kind webhook --address http://hooks.example.net:8025/",
        ];
    }
}
