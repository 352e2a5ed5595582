using System.Text;
using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Grains.Scripts;

namespace NannyOrleans.Agent.Tests.Support;

/// <summary>Calls functions of a patch script with the files of a <see cref="LabHost"/>, and this machine's programs.</summary>
internal static class ScriptFunctions
{
    // The mounts are gone with this process.
    private const string Enter = """
        for place in usr bin sbin lib lib64 dev etc/alternatives; do
            [ -e "/$place" ] || continue
            mkdir -p "$1/$place"
            mount --rbind "/$place" "$1/$place"
        done
        mkdir -p "$1/work" "$1/tmp"
        exec chroot "$1" /bin/sh -s
        """;

    /// <summary>Runs commands in place of the script's last line, and gives what they print.</summary>
    public static async Task<string> Run(this LabHost host, string script, string commands)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "A directory as the root of a system needs root.");
        var whole = Encoding.UTF8.GetString(ScriptCatalogue.Find(script)!.Content.Span);
        var functions = whole[..whole.LastIndexOf("{ main ", StringComparison.Ordinal)];
        var end = await Cli.Wrap("unshare").WithArguments(["--mount", "--propagation", "private", "sh", "-ec", Enter, "sh", host.Directory])
            .WithStandardInputPipe(PipeSource.FromString($"{functions}\nset -f\nwork=/work errors=/work/errors\n{{\n{commands}\n}} </dev/null\n"))
            .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync();
        Assert.True(end.ExitCode is 0, end.StandardOutput + end.StandardError);
        return end.StandardOutput.TrimEnd('\n');
    }
}
