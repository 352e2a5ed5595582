using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>The values of the column <c>task</c> in csv. Scripts compare them, so they do not follow the server's titles.</summary>
internal static class ReleasedTaskNames
{
    public static string? Of(TaskSeen task) => task.View.Kind switch
    {
        "reboot" => "restart",
        "diagnosis" => "diagnose",
        null or "patch" => OfPatch(task),
        var kind => kind,
    };

    private static string? OfPatch(TaskSeen task) => task.Work switch
    {
        WorkKind.ServiceRestart => "restart services",
        WorkKind.ReleaseRehearsal => "rehearsal of a release upgrade",
        WorkKind.Rehearsal => "rehearsal of updates",
        WorkKind.Download => "download",
        WorkKind.ReleasePlan => "plan of a release upgrade",
        WorkKind.ReleaseUpgrade when ReleaseLines.TargetOf(task) is { } next => $"release upgrade to {next}",
        WorkKind.ReleaseUpgrade => "release upgrade",
        WorkKind.Install => "install updates",
        WorkKind.Check => "check for updates",
        _ => task.Answer.Text(view => view.Work),
    };
}
