using System.Text.RegularExpressions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Forges;

/// <summary>Finds out from the text of a helper script how its application gets updates. The script is read, and never run.</summary>
public sealed partial class HelperScript
{
    private const string UpdateFunction = "update_script";
    private const int MostParts = 10;
    private const int LongestHint = 200;
    private const string OthersNotCompared = "The libraries and tools that its script installs are not compared.";

    private readonly string own;
    private readonly string ownDirectory;
    private readonly string[] sources;
    private readonly bool isUnderstood;
    private readonly List<ScriptStep> steps;
    private readonly ScriptPart? application;
    private readonly string? system;
    private readonly Dictionary<PlatformFamily, HelperScript> bySystem = [];

    /// <summary>Reads a script.</summary>
    /// <param name="text">Its text.</param>
    /// <param name="name">Its name, without <c>.sh</c>.</param>
    public HelperScript(string text, string name)
        : this(text, name, system: null)
    {
    }

    private HelperScript(string text, string name, string? system)
    {
        this.system = system;
        own = ScriptSteps.Letters(name.StartsWith("alpine-", StringComparison.Ordinal) ? name["alpine-".Length..] : name);
        ownDirectory = ScriptSteps.Letters(MissingDirectory().Match(text).Groups["name"].Value);
        sources = [.. Address().Matches(SourceLine().Match(text).Value).Select(address => address.Groups["repository"].Value)];

        var script = new ShellScript(text);
        if (system is not null)
        {
            script.Redirect(ScriptSystems.UpdateCall, $"update_{system}");
        }

        var hasUpdate = script.Defines(UpdateFunction);
        var outside = script.Commands.Where(command => command.Function is null).ToArray();
        var afterLibrary = script.Commands.Skip(Array.FindLastIndex(outside, command => command.Words[0] is "source") + 1);
        steps = hasUpdate ? ScriptSteps.Of(outside, script.RunBy(UpdateFunction)) : ScriptSteps.Of([], afterLibrary);

        // A script that was withdrawn has no function any more. It prints why, and ends.
        var isWithdrawn = outside.Length == script.Commands.Count && outside is [.., { Words: ["exit", ..] }];
        isUnderstood = script.IsWhole && (hasUpdate || isWithdrawn);
        application = ApplicationAmong(steps);
        if (system is null && steps.Exists(step => step.Command.Words is [ScriptSystems.UpdateCall]))
        {
            bySystem = ScriptSystems.Suffixes.Where(suffix => script.Defines($"update_{suffix.Value}"))
                .ToDictionary(suffix => suffix.Key, suffix => new HelperScript(text, name, suffix.Value));
        }
    }

    /// <summary>True when only the script that has installed the guest can tell where the application came from.</summary>
    public bool NeedsInstallation => isUnderstood && application is null && !Does(StepKind.Images);

    /// <summary>The address that replaces that of a removed script: without <c>alpine-</c> or <c>-v2</c>. Null if it has neither.</summary>
    public static string? FindSuccessor(string address)
    {
        var successor = FormerName().Replace(address, "/ct/${name}.sh");
        return successor == address ? null : successor;
    }

    /// <summary>The address of the script that installs the application; null when a script at this address has none.</summary>
    public static string? InstallationOf(string address) =>
        ScriptAddress().IsMatch(address) ? ScriptAddress().Replace(address, "/install/${name}-install.sh") : null;

    /// <summary>The address at which GitHub serves the text of one of its files. Any other address stays as it is.</summary>
    public static string RawAddress(string address) => GitHubFile().Replace(address, "https://raw.githubusercontent.com/${repository}/");

    /// <summary>Says what the script does.</summary>
    /// <param name="installation">The text at <see cref="InstallationOf"/>; null when there is none, or it is not needed.</param>
    public ScriptReading Read(string? installation)
    {
        var reading = Judge(installation);
        var keepsDirectory = reading.Way is HelperWay.NoUpdate;
        var parts = reading.Parts.DistinctBy(part => part.PlaceOfVersion())
            .Select(part => part with { Source = null, Directory = keepsDirectory ? part.Directory : null }).ToArray();
        var extras = reading.Extras.DistinctBy(extra => extra.Path).ToArray();
        if (parts.Length > MostParts || extras.Length > MostParts)
        {
            extras = [new(HelperExtra.Always, IsUpdated: true)];
        }

        return reading with
        {
            Parts = [.. parts.Take(MostParts)],
            Extras = extras,
            SessionCommand = steps.Select(step => SessionCommands.Find(step.Command.Text)).FirstOrDefault(command => command is not null),
            BySystem = bySystem.Count is 0 ? null : bySystem.ToDictionary(pair => pair.Key, pair => pair.Value.Read(installation)),
        };
    }

    private ScriptReading Judge(string? installation)
    {
        var asksQuestion = isUnderstood && steps.Any(step => step is { Kind: StepKind.Question, Command.Guards: [] });
        if (application is not null)
        {
            var releases = OfReleases(application);
            return asksQuestion ? releases with { Way = HelperWay.AsksQuestion } : releases;
        }

        if (isUnderstood && Does(StepKind.Images))
        {
            return new(HelperWay.Containers, [], []);
        }

        var (parts, rest) = Beside(null);
        var extras = rest.Select(step => ExtraOf(step.Command)).ToArray();
        var installed = installation is null ? null : new ScriptInstallation(installation, system);
        var isOfPackages = isUnderstood && !asksQuestion && Does(StepKind.Packages) && !extras.Contains(null);
        if (isOfPackages && installed?.ExtrasBeside(parts) is { } ofInstallation)
        {
            return new(HelperWay.Packages, parts, [.. extras.OfType<HelperExtra>(), .. ofInstallation]);
        }

        var mayUpdate = steps.Any(step => step.BringsProgram) || Does(StepKind.Unfamiliar);
        if (!isUnderstood || (mayUpdate && !asksQuestion))
        {
            return OfClone(installed) ?? new(HelperWay.NotFollowed, [], []);
        }

        var upgrades = steps.Any(step => step.Kind is StepKind.Packages && !step.Command.Text.Contains("setup_", StringComparison.Ordinal));
        var released = ApplicationAmong(installed?.Steps ?? []);
        if (upgrades && released is null)
        {
            return new(HelperWay.PerhapsPackages, [], []);
        }

        if (asksQuestion)
        {
            return new(HelperWay.AsksQuestion, [], []);
        }

        var note = upgrades ? "It only updates packages, and the application is none of them." : Hint();
        return new(HelperWay.NoUpdate, released is null ? [] : [released], [], note);
    }

    private ScriptReading? OfClone(ScriptInstallation? installed)
    {
        if (!isUnderstood || installed?.Clones().FirstOrDefault(clone => ScriptSteps.Letters(clone.File) == own) is not { } ownClone)
        {
            return null;
        }

        return new(HelperWay.Releases, [ownClone], [], OthersNotCompared);
    }

    private ScriptReading OfReleases(ScriptPart first)
    {
        var (parts, rest) = Beside(first);
        if (!steps.Any(step => step.Kind is StepKind.Check && step.Parts.Contains(first)))
        {
            var extras = rest.Select(step => ExtraOf(step.Command) ?? new(HelperExtra.Always, IsUpdated: true));
            return new(HelperWay.Releases, parts, [.. extras]);
        }

        // A script that decides by its application's release also repairs old guests, and looks after libraries and tools.
        if (rest.Any(step => step.Command.Guards is []))
        {
            return new(HelperWay.Releases, parts, [new(HelperExtra.Always, IsUpdated: true)]);
        }

        return new(HelperWay.Releases, parts, [], rest is [] ? null : OthersNotCompared);
    }

    // The parts that the script keeps at their newest versions, and the steps that bring anything else.
    private (ScriptPart[] Parts, ScriptStep[] Others) Beside(ScriptPart? first)
    {
        var followed = steps.Where(step => step.Kind is StepKind.Check or StepKind.Comparison
            || (step.Kind is StepKind.Fetch && (step.Parts.Contains(first) || IsInEachRun(step.Command)))).ToArray();
        var parts = followed.SelectMany(step => step.Parts).Prepend(first).OfType<ScriptPart>()
            .DistinctBy(part => part.PlaceOfVersion()).ToArray();
        var places = parts.Select(part => part.PlaceOfVersion()).ToHashSet();
        var answers = followed.Select(step => step.Text).OfType<string>().Distinct().Take(MostParts).ToArray();
        var rest = steps.Where(step => step.BringsProgram && !IsOfRelease(step.Command, answers))
            .Where(step => step.Parts is [] || !step.Parts.All(part => places.Contains(part.PlaceOfVersion())));

        // A version that the script works out for another program of the same maker goes with that maker's release.
        var makers = parts.Where(part => part.Releases is not null).Select(MakerOf).ToHashSet();
        var checkedParts = steps.Where(step => step.Kind is StepKind.Check).SelectMany(step => step.Parts).Append(first).ToHashSet();
        var workedOut = parts.Where(part => part is { Releases: null, Pinned: null, Source: not null } && makers.Contains(MakerOf(part)));
        return ([.. parts.Except(workedOut.Where(part => !checkedParts.Contains(part)))], [.. rest]);
    }

    private static string? MakerOf(ScriptPart part) => part.Source?.Split('/')[0];

    private static bool IsInEachRun(ShellCommand command) =>
        command.Guards.All(guard => SystemTest().IsMatch(guard.Condition) || IsChoice(guard));

    private static bool IsChoice(ShellGuard guard) => FirstChoice().IsMatch(guard.Condition);

    // True for a command that only runs for a newer release, or that downloads that release.
    private static bool IsOfRelease(ShellCommand command, string[] answers)
    {
        var texts = command.Guards.Where(guard => !guard.IsElse).Select(guard => guard.Condition).Append(command.Text);
        return texts.Any(text => text.Contains("check_for_", StringComparison.Ordinal)
            || answers.Any(answer => text.Contains($"${{{answer}}}", StringComparison.Ordinal)));
    }

    // Null unless the command only runs where some path exists.
    private static HelperExtra? ExtraOf(ShellCommand command)
    {
        var paths = command.Guards.Where(guard => !guard.IsElse).Select(guard => PathTest().Match(guard.Condition).Groups["path"].Value);
        return paths.FirstOrDefault(HelperScriptFacts.IsPlace) is { } path ? new(path, IsUpdated: true) : null;
    }

    // A check comes before a download of the same program: only the check says which version the script wants.
    private ScriptPart? ApplicationAmong(IEnumerable<ScriptStep> some) => some
        .OrderBy(step => step.Kind is StepKind.Fetch)
        .GroupBy(step => step.Kind is StepKind.Fetch)
        .SelectMany(alike => alike.SelectMany(step => step.Parts).OrderByDescending(Likeness))
        .FirstOrDefault(part => Likeness(part) > 0);

    // A name that only begins with the application's is often another program's, such as that of a web interface.
    private int Likeness(ScriptPart part)
    {
        var name = ScriptSteps.Letters(part.File);
        if (name == own || ScriptSteps.Letters(Path.GetFileNameWithoutExtension(part.File)) == own)
        {
            return 3;
        }

        if (part.Source is not { } source)
        {
            return name == ownDirectory ? 1 : 0;
        }

        if (sources.Contains(source, StringComparer.OrdinalIgnoreCase) || ScriptSteps.Letters(source.Split('/')[^1]) == own)
        {
            return 2;
        }

        return own.StartsWith(name, StringComparison.Ordinal) || own.EndsWith(name, StringComparison.Ordinal) ? 1 : 0;
    }

    private string? Hint()
    {
        var hints = steps.Where(step => step.Kind is StepKind.Hint && !step.Command.Guards.Any(IsOfMissingInstallation))
            .OrderBy(step => step.Command.Words[0] is "msg_ok");
        if (hints.FirstOrDefault()?.Text is not { } text)
        {
            return null;
        }

        return $"It says: \"{PrintableText.Of(text[..Math.Min(text.Length, LongestHint)]).Trim()}\"";
    }

    private static bool IsOfMissingInstallation(ShellGuard guard) => !guard.IsElse && MissingTest().IsMatch(guard.Condition);

    private bool Does(StepKind kind) => steps.Any(step => step.Kind == kind);

    [GeneratedRegex("^# Source:.{0,300}", RegexOptions.Multiline)]
    private static partial Regex SourceLine();

    [GeneratedRegex("""(?:github\.com|codeberg\.org|gitlab\.com)/(?<repository>[\w.-]+/[\w.-]+)""")]
    private static partial Regex Address();

    [GeneratedRegex("""\[\[ ! -d /opt/(?<name>[\w-]+) ]]""")]
    private static partial Regex MissingDirectory();

    [GeneratedRegex("""/ct/(?<name>[\w.-]+)\.sh$""")]
    private static partial Regex ScriptAddress();

    [GeneratedRegex("""/ct/(?:alpine-)?(?<name>[\w.-]+?)(?:-v[0-9]+)?\.sh$""")]
    private static partial Regex FormerName();

    [GeneratedRegex("""^https://github\.com/(?<repository>[\w.-]+/[\w.-]+)/raw/""")]
    private static partial Regex GitHubFile();

    [GeneratedRegex("""\$\(arch_resolve\) == """)]
    private static partial Regex SystemTest();

    [GeneratedRegex("""^(?:\[\[? )?\$\{?\w+\}? ==? 1(?: ]]?)?$""")]
    private static partial Regex FirstChoice();

    [GeneratedRegex("""^\[\[? -[defx] (?<path>/\S+) ]]?$""")]
    private static partial Regex PathTest();

    [GeneratedRegex("""^(?:\[\[? )?! (?!.*\$\(cat )""")]
    private static partial Regex MissingTest();
}
