using System.Globalization;
using System.Text;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Checks the applications of a job, and tells the script of them. Only this says that their commands may run.</summary>
internal static class ApplicationOrders
{
    private const int LongestReason = 500;

    /// <summary>What is wrong with the job's applications; null when nothing is. It never quotes a command.</summary>
    public static string? Wrong(PatchJob job)
    {
        if (job.Applications is not { } orders)
        {
            return null;
        }

        // A helper script comes on top of those that an administrator has set.
        if (orders.Count > ApplicationOrder.MaxCount + 1 || orders.Any(order => !ApplicationOrder.IsName(order?.Name)))
        {
            return $"the applications are not up to {ApplicationOrder.MaxCount} with a name each";
        }

        if (orders.DistinctBy(order => order.Name).Count() < orders.Count || orders.Count(order => order.Address is not null) > 1)
        {
            return "two applications have one name, or a helper script each";
        }

        return orders.Select(Wrong).OfType<string>().FirstOrDefault();
    }

    /// <summary>Why an installation of applications does not begin here; null when it may, and for any other job.</summary>
    /// <param name="job">The job.</param>
    /// <param name="isHost">Whether this machine is a Proxmox VE host.</param>
    /// <param name="runsUpdateCommands">Whether the agent's configuration says <c>update_commands: true</c>.</param>
    public static Cause? Unsupported(PatchJob job, bool isHost, bool runsUpdateCommands)
    {
        if (job.Applications is null)
        {
            return null;
        }

        if (isHost && job.Target is null)
        {
            return new(JobCode.UnsupportedJob, "no application is checked or updated on a Proxmox VE host");
        }

        if (job.Mode is not PatchMode.Apply)
        {
            return null;
        }

        if (!job.AllowsCommands)
        {
            return new(JobCode.CommandsNotAllowed, "updating an application runs unsigned code, and the guest settings do not allow that");
        }

        if (!runsUpdateCommands)
        {
            return new(
                JobCode.CommandsNotAllowed,
                "updating an application runs unsigned code, and this agent's configuration does not say update_commands: true");
        }

        return IsProtected(job) ? null : new(JobCode.NoProtection, "an application is only updated after a required snapshot or backup");
    }

    /// <summary>The script's variables. A command that may not run is not among them.</summary>
    /// <param name="job">A job of which <see cref="Wrong(PatchJob)"/> says nothing.</param>
    /// <param name="mayRunCommands">Whether the server and the agent's configuration allow commands, and the target is no host.</param>
    public static IEnumerable<string> Variables(PatchJob job, bool mayRunCommands)
    {
        if (job.Applications is not { } orders)
        {
            yield break;
        }

        var mayUpdate = mayRunCommands && job.Mode is PatchMode.Apply && IsProtected(job);
        if (mayRunCommands)
        {
            yield return mayUpdate ? "NANNY_APPLICATION_COMMANDS=update" : "NANNY_APPLICATION_COMMANDS=version";
        }
        else if (job.AllowsCommands)
        {
            yield return "NANNY_APPLICATION_COMMANDS=refused";
        }

        yield return string.Create(CultureInfo.InvariantCulture, $"NANNY_APPLICATIONS={orders.Count}");
        foreach (var (index, order) in orders.Index())
        {
            string?[] fields =
            [
                order.Name,
                order.Address,
                Encoded(mayRunCommands ? order.VersionCommand : null),
                Encoded(mayUpdate ? order.UpdateCommand : null),
                string.Join('/', (order.Newest ?? []).Select(newest => $"{newest.Part}={newest.Version}")),
                Encoded(PlainText.Of(order.WhyNoNewest ?? string.Empty, LongestReason)),
            ];
            if (order.Script is { } script)
            {
                fields = [.. fields, Encoded(string.Concat(LinesOf(script).Select(line => $"{line}\n")))];
            }

            yield return string.Create(CultureInfo.InvariantCulture, $"NANNY_APPLICATION_{index + 1}={string.Join(',', fields)}");
        }
    }

    private static string? Wrong(ApplicationOrder order)
    {
        string?[] commands = [order.VersionCommand, order.UpdateCommand];
        if (!commands.OfType<string>().All(UpdateCommand.IsLine))
        {
            return $"a command of application {order.Name} is not one line of up to {UpdateCommand.MaxLength} characters";
        }

        if (order.Address is not null && (!ApplicationOrder.IsAddress(order.Address) || commands.OfType<string>().Any()))
        {
            return $"the helper script of application {order.Name} has no plain address, or has commands beside it";
        }

        if (order.Newest is not null && !NewestVersion.AreSound(order.Newest))
        {
            return $"the newest versions of application {order.Name} are not up to {NewestVersion.MaxCount} versions";
        }

        if (order.Script?.IsSound() is false)
        {
            return $"what is said of the helper script of application {order.Name} has an odd name, path or version";
        }

        return null;
    }

    private static string[] LinesOf(HelperScriptFacts script) =>
    [
        $"way,{script.Way}",
        $"note,{PlainText.Of(script.Note ?? string.Empty, LongestReason)}",
        .. script.Parts.Select(part => $"part,{part.Name},{part.Place},{part.Newest},{part.Directory}"),
        .. script.Extras.Select(extra => $"extra,{extra.Path},{(extra.IsUpdated ? "updated" : "")}"),
    ];

    private static bool IsProtected(PatchJob job) => job.Protection?.Policy?.IsRequired() is true;

    // systemd replaces variables in the arguments of a unit, and a command may have any character.
    private static string Encoded(string? text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text ?? string.Empty));
}
