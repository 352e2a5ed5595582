using System.Globalization;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Diagnoses;

/// <summary>Looks into a system: runs <see cref="InsideScript"/> there, then looks up the host of its first repository.</summary>
/// <param name="programs">Runs programs.</param>
/// <param name="entry">The program and arguments that lead into it; none for this machine itself.</param>
/// <param name="root">What goes before each of its paths.</param>
internal sealed class SystemLook(Programs programs, IReadOnlyList<string> entry, string root)
{
    /// <summary>Looks, in bounded time.</summary>
    public async Task<LookInside> Look(CancellationToken cancellationToken)
    {
        // What pct exec started goes on when pct is killed: the end must come from in there.
        var end = await Run(["timeout", "-k", "5", "40", "sh", "-c", InsideScript.Text, "sh", root], LookLimit, cancellationToken);
        if (end.ExitCode is null)
        {
            return new() { Problem = "it did not answer in time, or could not be started" };
        }

        var seen = InsideScript.Parse(end.Output);
        var problem = end.ExitCode is 124 or 137 ? "it took longer than 40 s" : end.Output.Length is 0 ? Unrun(end) : null; // else the script's own code says nothing
        var name = PackageSources.HostOf((seen.Sources ?? []).Where(file => file.Text is not null).SelectMany(file => PackageSources.EnabledIn(file.Path, file.Text!)));
        if (name is null)
        {
            return new() { Seen = seen, Problem = problem };
        }

        var lookup = await LookUp(name, cancellationToken);
        return new() { Seen = seen, Problem = problem, LookedUp = name, Resolves = lookup.ExitCode switch { 0 => true, 2 or 124 => false, _ => null } };
    }

    /// <summary>
    /// Looks whether the repository that an update has failed at is where its address says: a directory, or a host with a name.
    /// </summary>
    public async Task<Check> Repository(string address, CancellationToken cancellationToken)
    {
        if (address.StartsWith("file:", StringComparison.Ordinal))
        {
            var path = $"/{address["file:".Length..].TrimStart('/')}".Split("/./")[0];
            var there = await Run(
                ["timeout", "-k", "5", "10", "sh", "-c", "test -e \"$1\"", "sh", $"{root}{path}"], LookUpLimit, cancellationToken);
            return there.ExitCode switch
            {
                0 => Verdicts.Ok("repository", $"its repository {path} is there"),
                1 => Verdicts.Problem(
                    "repository", $"its repository {path} is not there", "Put it back, or correct the package source that names it."),
                _ => Verdicts.Unknown("repository", $"it cannot be told whether {path} is there"),
            };
        }

        if (PackageSources.HostOf([address]) is not { } name)
        {
            return Verdicts.Unknown("repository", "the address of the repository that failed has no host name to look up");
        }

        var lookup = await LookUp(name, cancellationToken);
        return lookup.ExitCode switch
        {
            0 => Verdicts.Warning("repository", $"{name} has an address, but the download from it failed",
                "Check that it serves this release. Also check the proxy and the certificate."),
            2 or 124 =>
                Verdicts.Problem("repository", $"the name of the repository that failed, {name}, cannot be resolved",
                    "Check its /etc/resolv.conf, and whether that server answers."),
            _ => Verdicts.Unknown("repository", $"it cannot be told whether {name} can be resolved"),
        };
    }

    /// <summary>Reads the entries of a package's changelog that are newer than its installed version.</summary>
    public async Task<Check> Changelog(string package, CancellationToken cancellationToken)
    {
        const int MaxLength = 3500;
        const string Script = """
            if command -v apt-get >/dev/null; then
                installed=$(dpkg-query -W -f '${source:Version}\n' -- "$1" 2>/dev/null | head -n 1)
                apt-get -qq changelog "$1" | while IFS= read -r line; do
                    case $line in [a-z0-9]*' ('*') '*';'*)
                        version=${line#*'('}
                        if [ -n "$installed" ] && dpkg --compare-versions "${version%%')'*}" le "$installed"; then
                            [ -n "$found" ] || echo "The changelog has no entry after the installed version, $installed."
                            break
                        fi
                        found=yes
                    esac
                    printf '%s\n' "$line"
                done
            elif command -v dnf >/dev/null; then
                installed=$(rpm -q --changelog -- "$1" | awk 'NR == 1 && $1 == "*" { print $NF }')
                dnf -q repoquery --upgrades --latest-limit 1 --changelogs "$1" |
                    awk -v installed="$installed" '$1 == "*" && $NF == installed { exit } { print }'
            else echo 'this package manager has changelogs of installed versions only' >&2
            fi | head -c 8000
            """;
        var end = await Run(["timeout", "-k", "5", "50", "sh", "-c", Script, "sh", package], LookLimit, cancellationToken);
        var text = end.Output.Trim();
        if (end.ExitCode is not 0 || text.Length is 0)
        {
            return Verdicts.Unknown("changelog", $"No changelog of {package} could be read. {PlainText.Of(end.Error.Trim(), 300)}");
        }

        if (text.Length > MaxLength)
        {
            var cut = text.LastIndexOf('\n', MaxLength);
            text = $"{text[..Math.Max(cut, 0)]}\n\n(More entries follow. To read them all, use the package manager on the machine.)";
        }

        return new("changelog", CheckResult.Ok, PlainText.Lines(text), null);
    }

    private Task<ProgramEnd> LookUp(string name, CancellationToken cancellationToken) =>
        Run(["timeout", "-k", "5", "20", "sh", "-c", InsideScript.LookUp, "sh", name, root], LookUpLimit, cancellationToken);

    // Without the command, of which the script would be a part.
    private static string Unrun(ProgramEnd end) =>
        string.Create(CultureInfo.InvariantCulture, $"the script printed nothing and ended with code {end.ExitCode}: {PlainText.Of(end.Error.Trim(), 200)}");

    private Task<ProgramEnd> Run(IReadOnlyList<string> command, TimeSpan limit, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> all = [.. entry, .. command];
        return programs.Run(all[0], [.. all.Skip(1)], limit, OutputLimit, cancellationToken);
    }

    private const int OutputLimit = 1024 * 1024;
    private static readonly TimeSpan LookLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LookUpLimit = TimeSpan.FromSeconds(40);
}
