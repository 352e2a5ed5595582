using System.Text.RegularExpressions;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Forges;

/// <summary>Finds the programs that one command of a helper script installs, and where their versions are.</summary>
/// <param name="variables">What the script has assigned before that command.</param>
internal sealed partial class ScriptCalls(IReadOnlyDictionary<string, string> variables)
{
    private const int LongestValue = 200;
    private const string GitLabAddress = "GITLAB_URL";
    private const string WithPrereleases = "GH_INCLUDE_PRERELEASE";

    // These come with each environment of Python or Node.js.
    private static readonly string[] Tools = ["pip", "setuptools", "wheel", "npm", "pnpm", "yarn", "corepack"];
    private static readonly string[] OptionsWithValue = ["--python", "--constraint", "--prefix", "--index-url", "--extra-index-url"];

    /// <summary>Pi-hole's own updater installs three repositories, and keeps their versions in one file.</summary>
    public static ScriptPart[] OfPiHole { get; } =
    [
        new("pihole", new("https://github.com/pi-hole/pi-hole"), null) { Place = "/etc/pihole/versions:CORE_VERSION" },
        new("web", new("https://github.com/pi-hole/web"), null) { Place = "/etc/pihole/versions:WEB_VERSION" },
        new("ftl", new("https://github.com/pi-hole/FTL"), null) { Place = "/etc/pihole/versions:FTL_VERSION" },
    ];

    /// <summary>The part of a call such as <c>check_for_gh_release</c>; null without a sound name.</summary>
    /// <param name="function">The function.</param>
    /// <param name="words">Its arguments.</param>
    /// <param name="environment">The variables that are set for this call alone.</param>
    public ScriptPart? OfRelease(string function, string[] words, Dictionary<string, string> environment)
    {
        string?[] arguments = [.. words.Select(Value), "", "", "", "", ""];
        var file = arguments[0]?.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();
        if (file is null || !ApplicationOrder.IsName(file))
        {
            return null;
        }

        var call = ReleaseCall().Match(function);
        var isCheck = call.Groups["check"].Success;
        var isOfTags = call.Groups["tag"].Success;
        var host = call.Groups["forge"].Value switch
        {
            "gh" => ForgeQuestion.GitHub,
            "codeberg" when !isOfTags => "codeberg.org",
            "gl" when !isOfTags => FindGitLab(ReadSetting(GitLabAddress, environment)),
            _ => null,
        };
        var (pin, prefix, directory) = (isCheck, isOfTags) switch
        {
            (true, false) => (arguments[2], arguments[4], null),
            (true, true) => ("", arguments[2], null),
            (false, false) => (arguments[3], "", arguments[4]),
            (false, true) => (arguments[2], "", arguments[3]),
        };
        directory = directory is "" ? $"/opt/{arguments[0]}" : directory;
        var part = new ScriptPart(file, null, null) { Directory = HelperScriptFacts.IsPlace(directory) ? directory : null };
        if (host is null || arguments[1] is not { } repository || !Repository().IsMatch(repository))
        {
            return part;
        }

        part = part with { Source = repository };
        var prereleases = ReadSetting(WithPrereleases, environment);
        var hasOtherSetting = isCheck && environment.Keys.Except([GitLabAddress, WithPrereleases]).Any();
        if (pin is null || prefix is null || prereleases is null || hasOtherSetting || !TagPrefix().IsMatch(prefix))
        {
            return part;
        }

        if (pin is not ("" or "latest"))
        {
            return part with { Pinned = ReleaseLists.VersionOf(pin) };
        }

        var question = new ForgeQuestion($"https://{host}/{repository}", prefix is "" ? null : prefix)
        {
            IsOfTags = isOfTags,
            IncludesPrereleases = prereleases is "1" && !isOfTags,
            IsOnScriptsOwnForge = host is not (ForgeQuestion.GitHub or "codeberg.org" or "gitlab.com"),
        };
        return part with { Releases = question };
    }

    /// <summary>The part of a test that compares a version file with what GitHub has answered, and the variable with that answer.</summary>
    public (ScriptPart Part, string Variable)? OfComparison(string test)
    {
        var compared = Comparison().Match(test);
        var variable = compared.Groups["variable"].Value;
        var asked = GitHubQuestion().Match(variables.GetValueOrDefault(variable) ?? string.Empty);
        var file = VersionFile().Match(Expanded(compared.Groups["file"].Value));
        var repository = asked.Groups["repository"].Value;
        if (!file.Success || !Repository().IsMatch(repository))
        {
            return null;
        }

        var question = new ForgeQuestion($"https://{ForgeQuestion.GitHub}/{repository}") { IsOfTags = asked.Groups["tags"].Success };
        var place = file.Groups["old"].Success ? file.Value : $"/root/.{file.Groups["name"].Value}";
        return (new(file.Groups["name"].Value, question, null) { Place = place, Source = repository }, variable);
    }

    /// <summary>The parts of <c>pip install</c> or <c>npm install</c>; null when a word is no package of their registry.</summary>
    public ScriptPart[]? OfPackages(IEnumerable<string> words, bool isOfPython)
    {
        var parts = new List<ScriptPart>();
        var before = string.Empty;
        foreach (var word in words)
        {
            var isOption = word.StartsWith('-') || OptionsWithValue.Contains(before);
            before = word;
            var named = (isOfPython ? PythonPackage() : NodePackage()).Match(word);
            var package = named.Groups["package"].Value;
            if (isOption || Tools.Contains(package))
            {
                continue;
            }

            var name = package[(package.LastIndexOf('/') + 1)..].ToLowerInvariant();
            if (!ApplicationOrder.IsName(name) || !HelperScriptFacts.IsPlace(package))
            {
                return null;
            }

            // A limit such as <25 keeps a library back for its application's sake.
            if (named.Groups["limit"].Success)
            {
                continue;
            }

            var wanted = named.Groups["version"].Value;
            if (wanted is not ("" or "latest") && !IsAnswerOfPyPi(wanted))
            {
                return null;
            }

            parts.Add(new(name, null, null) { Place = isOfPython ? $"python:{package}" : $"npm:{package}" });
        }

        return [.. parts];
    }

    /// <summary>A text with the values of its variables, as far as the script's text has them.</summary>
    public string Expanded(string text) => Variable().Replace(text, variable =>
    {
        var value = variables.GetValueOrDefault(variable.Groups["name"].Value);
        if (value is not null)
        {
            return IsPlain(value) ? value : variable.Value;
        }

        return variable.Groups["fallback"].Success ? variable.Groups["fallback"].Value : variable.Value;
    });

    private static bool IsPlain(string text) => text.Length <= LongestValue && !text.AsSpan().ContainsAny('$', '`');

    private static string? FindGitLab(string? address)
    {
        if (address is "")
        {
            return "gitlab.com";
        }

        var host = Server().Match(address ?? string.Empty).Groups["host"];
        return host.Success ? host.Value : null;
    }

    private string? ReadSetting(string name, Dictionary<string, string> environment) =>
        Value(environment.GetValueOrDefault(name) ?? variables.GetValueOrDefault(name) ?? string.Empty);

    private bool IsAnswerOfPyPi(string word) =>
        variables.GetValueOrDefault(Variable().Match(word).Groups["name"].Value)?.Contains("/pypi/", StringComparison.Ordinal) is true;

    // Null for what only a shell that runs the script knows.
    private string? Value(string word)
    {
        var text = Expanded(word);
        return IsPlain(text) ? text : null;
    }

    [GeneratedRegex("^(?:(?<check>check_for)|fetch_and_deploy)_(?<forge>[a-z]+)_(?:release|(?<tag>tag))$")]
    public static partial Regex ReleaseCall();

    [GeneratedRegex("^https://(?<host>(?:[a-z0-9][a-z0-9-]{0,62}[.]){1,8}[a-z]{2,63})/?$")]
    private static partial Regex Server();

    [GeneratedRegex("""\$(?:(?<name>[A-Za-z_]\w*)|\{(?<name>[A-Za-z_]\w*)(?::-(?<fallback>[\w.+/-]*))?\})""")]
    private static partial Regex Variable();

    [GeneratedRegex("""\$\{?(?<variable>\w+)\}? [!=]= \$\(cat "?(?<file>[^\s")]+)""")]
    private static partial Regex Comparison();

    [GeneratedRegex(
        """https://api\.github\.com/repos/(?<repository>[\w.-]+/[\w.-]+)/(?:releases/latest|(?<tags>tags)"? \| jq -r '\.\[0]\.name')""")]
    private static partial Regex GitHubQuestion();

    [GeneratedRegex(
        """^(?:(?:~|/root|\$HOME)/\.(?<name>[A-Za-z0-9][\w-]{0,63})|/opt/(?<name>[A-Za-z0-9][\w-]{0,63})(?<old>_version\.txt))$""")]
    private static partial Regex VersionFile();

    [GeneratedRegex("""^(?<package>[A-Za-z0-9][A-Za-z0-9._-]*)(?:\[[\w,-]+])?(?:(?:==|(?<limit><=?))(?<version>.+))?$""")]
    private static partial Regex PythonPackage();

    [GeneratedRegex("^(?<package>(?:@[a-z0-9][a-z0-9._-]*/)?[a-z0-9][a-z0-9._-]*)(?:@(?<version>.+))?$")]
    private static partial Regex NodePackage();

    [GeneratedRegex("^(?:[A-Za-z0-9@][A-Za-z0-9._@/+-]{0,63})?$")]
    private static partial Regex TagPrefix();

    [GeneratedRegex("^[A-Za-z0-9][A-Za-z0-9._-]{0,99}(/[A-Za-z0-9_][A-Za-z0-9._-]{0,99}){1,3}$")]
    private static partial Regex Repository();
}
