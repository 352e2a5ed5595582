using MudBlazor;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Dashboard.Pages.PackageHolds;

/// <summary>Releases holds: whole ones, or one package of them.</summary>
internal static class HoldRelease
{
    /// <summary>Where the API has the holds.</summary>
    public const string Path = "/api/packages/exceptions";

    /// <summary>A name or glob of a hold, as a person reads it.</summary>
    public static string NameOf(string pattern) => pattern is "*" ? "All packages" : Show.Line(pattern, 128);

    /// <summary>Why something is held; null when nobody said. The server's own reason has a task's id, which tells nobody much.</summary>
    public static string? ReasonOf(HoldView hold) => hold.Reason?.Split(' ', 3) switch
    {
        ["Update", var id, var rest] when hold.OfRollback && JobId.TryParse(id, null, out _) => $"An update {rest}",
        _ => hold.Reason,
    };

    /// <summary>Releases holds with all their packages.</summary>
    /// <returns>The first refusal, or else the last answer; null without any hold.</returns>
    public static Task<ApiAnswer?> Whole(IDashboardClient client, IEnumerable<HoldView> holds) => Without(client, holds, _ => true);

    /// <summary>Takes one name or glob out of a hold.</summary>
    public static Task<ApiAnswer?> Name(IDashboardClient client, HoldView hold, string name) =>
        Without(client, [hold], pattern => pattern == name);

    /// <summary>Frees a package from all of a machine's holds. Releasing a glob frees others too, so a person is asked.</summary>
    /// <returns>The first refusal, or else the last answer; null when nothing was done.</returns>
    public static async Task<ApiAnswer?> Package(
        IDashboardClient client, IDialogService dialogs, IReadOnlyList<HoldView> holds, string package)
    {
        var globs = holds.SelectMany(hold => hold.PackageNames).Where(Covers).Except([package]).ToArray();
        if (globs.Length > 0)
        {
            var patterns = string.Join(", ", globs);
            var effects = $"{package} is held by the pattern {patterns}. All packages that match it are released.";
            if (!await dialogs.Confirm($"Release {patterns}?", effects, "Release hold"))
            {
                return null;
            }
        }

        return await Without(client, holds, Covers);

        bool Covers(string pattern) => HoldChecks.Covers([pattern], package);
    }

    private static async Task<ApiAnswer?> Without(IDashboardClient client, IEnumerable<HoldView> holds, Func<string, bool> isReleased)
    {
        ApiAnswer? answer = null;
        foreach (var shown in holds.Where(hold => hold.PackageNames.Any(isReleased)))
        {
            // Read again: a name that somebody has added meanwhile must stay held.
            var path = $"{Path}/{Uri.EscapeDataString(shown.Id)}";
            answer = await client.Get(path);
            if (!answer.IsOk)
            {
                break;
            }

            var rest = answer.Read<HoldView>().PackageNames.Except(shown.PackageNames.Where(isReleased)).ToArray();
            answer = rest is []
                ? await client.Send(HttpMethod.Delete, path)
                : await client.Send(HttpMethod.Patch, path, new { package_names = rest });
            if (!answer.IsOk)
            {
                break;
            }
        }

        return answer;
    }
}
