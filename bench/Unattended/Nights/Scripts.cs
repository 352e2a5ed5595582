using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Starts the programs in the folder Scripts, and others that run all night.</summary>
internal static class Scripts
{
    public static string GetPath(string name) => $"{AppContext.BaseDirectory}/Nights/Scripts/{name}";

    /// <summary>Builds a command that carries the script's text, so that it also runs inside a guest.</summary>
    public static string[] BuildCommand(string name, params string[] arguments) =>
        ["/bin/sh", "-c", File.ReadAllText(GetPath(name)), name, .. arguments];

    /// <summary>Computes a cache key that changes with the scripts and the settings.</summary>
    public static string ComputeKey(IEnumerable<string> names, IEnumerable<string> settings)
    {
        var recipe = string.Join('\0', names.Select(name => File.ReadAllText(GetPath(name))).Concat(settings));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(recipe)))[..12];
    }

    /// <summary>Starts a program that dies with the benchmark, and appends its output to a log.</summary>
    public static Process Launch(string log, params string[] command)
    {
        string[] words = ["-c", "exec setpriv --pdeathsig KILL \"$@\" >>\"$0\" 2>&1", log, .. command];
        return Launcher.Start(new ProcessStartInfo("/bin/sh", words) { WorkingDirectory = "/", RedirectStandardInput = true });
    }

    public static async Task Stop(Process? process)
    {
        if (process is null)
        {
            return;
        }

        process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync();
        process.Dispose();
    }
}
