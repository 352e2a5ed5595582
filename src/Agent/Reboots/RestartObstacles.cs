using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Reboots;

/// <summary>What a restart of a whole machine would end for good, as <c>restart-check.sh</c> finds it there.</summary>
internal static class RestartObstacles
{
    private const int MostNamed = 3;

    private static readonly string[] Parts = ["services.sh", "service-kinds.sh", "restart-check.sh"];

    /// <summary>The command that looks inside.</summary>
    public static string[] Command(RestartCheck check, bool isContainer)
    {
        var script = string.Join('\n', Parts.SelectMany(CodeOf).Append("check_restart \"$@\""));
        var server = check.AllowsServer ? "allowed" : "refused";
        return ["sh", "-c", script, "restart-check", isContainer ? "container" : "machine", string.Join(',', check.Never), server];
    }

    /// <summary>Reads the command's output; null when nothing stands in the way. An answer that was cut off is none.</summary>
    public static Cause? Of(string output)
    {
        if (output.TrimEnd().Split('\n') is not ["begin", .. var lines, "end"])
        {
            return Unknown("its answer is not complete");
        }

        if (lines is [])
        {
            return null;
        }

        // What needs a person goes first: it would still be there when the rest has ended.
        var obstacles = lines.Distinct().Select(line => line.Split('\t', 2)).ToArray();
        var lasting = Array.FindAll(obstacles, fields => fields[0] is "person");
        var named = (lasting is [] ? obstacles : lasting).Take(MostNamed).Select(fields => PlainText.Of(fields[^1], 200));
        return new(lasting is [] ? JobCode.RestartPostponed : JobCode.RestartNeedsPerson, string.Join(' ', named));
    }

    /// <summary>The obstacle of a machine that could not be looked into.</summary>
    public static Cause Unknown(string why) =>
        new(JobCode.RestartPostponed, $"It is not known what runs there: {PlainText.Of(why, 300).TrimEnd('.')}.");

    // Without comments and indentation: the script is one argument of a command.
    private static IEnumerable<string> CodeOf(string part)
    {
        using var reader = new StreamReader(typeof(RestartObstacles).Assembly.GetManifestResourceStream(part)!);
        return reader.ReadToEnd().Split('\n').Select(line => line.TrimStart(' ')).Where(line => line is not ("" or ['#', ..]));
    }
}
