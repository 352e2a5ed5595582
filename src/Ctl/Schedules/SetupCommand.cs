using System.CommandLine;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl setup</c>. The server defines the recommended setup and describes it.</summary>
internal static class SetupCommand
{
    private const string Path = "api/presets/recommended";

    public static Command Build()
    {
        var fields = new BodyOptions();
        fields.Text("--time-zone", "Such as Europe/Berlin. The default is the server's.", "ZONE", nameof(SetupRequest.TimeZone));
        fields.Text("--when", "The guests' weekly update, such as 'Sunday 03:00'. The other times follow from it.",
            "WHEN", nameof(SetupRequest.When));
        fields.Flag("--reboot-guests",
            "Reboot guests after the weekly update when needed, as a new setup does by default. To leave it out: --reboot-guests false.",
            true, nameof(SetupRequest.RebootGuests));
        fields.Flag("--no-nightly-security", "Install security updates only with the weekly update.",
            false, nameof(SetupRequest.NightlySecurity));
        fields.Flag("--no-node-security", "Install Debian's security fixes on nodes only with their monthly upgrade.",
            false, nameof(SetupRequest.NodeSecurity));
        fields.Flag("--no-schedules", "Only protect the updates that you start yourself.", false, nameof(SetupRequest.Schedules));
        fields.Flag("--dry-run", "Show what would be set up, and change nothing.", true, nameof(SetupRequest.DryRun));
        const string Description = "Apply the recommended setup for automatic updates. Your own schedules and protection are kept.";
        return NamedThings.With(fields.AddTo(NamedThings.Plain("setup", Description, call => Run(call, fields))), Consent.Yes);
    }

    private static async Task<string?> Run(Invocation call, BodyOptions fields)
    {
        var preview = new Body<SetupRequest>(fields.Read(call.Parsed));
        var isDryRun = (bool?)preview[request => request.DryRun] is true;
        preview[request => request.DryRun] = true;
        var plan = (await call.Post<SetupView>(Path, preview)).Value;
        var listing = Listing.For(call.Parsed, OutputForm.Table);
        foreach (var sentence in plan.Changes.Concat(plan.Kept))
        {
            listing.Say(sentence);
        }

        if (isDryRun || plan.Changes.Count is 0)
        {
            return "Nothing was changed.";
        }

        if (!Consent.IsGiven(call.Parsed, "Set this up?"))
        {
            throw new CtlFailure("The setup was not saved.");
        }

        await call.Post<SetupView>(Path, fields.Read(call.Parsed));
        return "The setup is saved. To include VMs, images and helper scripts, see: nannyctl coverage";
    }
}
