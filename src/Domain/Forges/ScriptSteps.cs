using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Forges;

/// <summary>What a command of a helper script does to the programs of its guest.</summary>
internal enum StepKind
{
    /// <summary>It brings no program: it tests, builds, configures or restarts.</summary>
    Nothing,

    /// <summary>It prints a hint.</summary>
    Hint,

    /// <summary>It waits for a person's answer.</summary>
    Question,

    /// <summary>It installs packages of the system.</summary>
    Packages,

    /// <summary>It pulls images.</summary>
    Images,

    /// <summary>It asks a forge whether its part has a newer release.</summary>
    Check,

    /// <summary>It compares the version file of its part with a forge's answer.</summary>
    Comparison,

    /// <summary>It installs its parts, whatever their versions are.</summary>
    Fetch,

    /// <summary>It runs a program that we don't know, and nothing shows whether that updates anything.</summary>
    Unfamiliar,

    /// <summary>It downloads or updates something, or calls a function of the scripts' library that we don't know.</summary>
    Other,
}

/// <summary>A command with its meaning.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Command">The command.</param>
/// <param name="Parts">The programs that it names.</param>
/// <param name="Text">The words of a hint, or the variable that a comparison has the newest version in.</param>
internal sealed record ScriptStep(StepKind Kind, ShellCommand Command, ScriptPart[] Parts, string? Text = null)
{
    public bool BringsProgram => Kind is StepKind.Check or StepKind.Fetch or StepKind.Other;
}

/// <summary>Says what the commands of a helper script do when nobody is at its terminal.</summary>
internal sealed partial class ScriptSteps
{
    // The functions of the scripts' library that install only packages, or a tool for building. Any other one may download anything.
    private static readonly string[] PackageSetups = ["clickhouse", "docker", "mariadb", "mongodb", "mysql", "postgresql"];
    private static readonly string[] ToolSetups =
    [
        "composer", "deb822_repo", "go", "hwaccel", "java", "mariadb_db", "mysql_db", "nodejs", "nonfree", "php", "postgresql_db", "ruby",
        "rust", "uv", "yq",
    ];

    private readonly Dictionary<string, string> variables = [];
    private readonly ScriptCalls calls;

    private ScriptSteps() => calls = new(variables);

    /// <summary>Lists the steps of some commands. Those that a menu runs only at a person's choice are left out.</summary>
    /// <param name="before">Commands that only count for their variables.</param>
    /// <param name="commands">The commands.</param>
    public static List<ScriptStep> Of(IEnumerable<ShellCommand> before, IEnumerable<ShellCommand> commands)
    {
        var reader = new ScriptSteps();
        foreach (var command in before)
        {
            reader.Assign(command.Words);
        }

        var steps = new List<ScriptStep>();
        foreach (var command in commands.Where(command => !command.Guards.Any(reader.IsNotChosen)))
        {
            reader.Assign(command.Words);
            steps.Add(reader.StepOf(command));
        }

        return steps;
    }

    private void Assign(string[] words)
    {
        var own = IsDeclaration(words) ? words[1..] : words;
        var assignments = own.Select(word => Assignment().Match(word)).ToArray();
        if (!assignments.All(assignment => assignment.Success))
        {
            return;
        }

        foreach (var assignment in assignments)
        {
            var value = calls.Expanded(assignment.Groups["value"].Value);
            variables[assignment.Groups["name"].Value] = value[..Math.Min(value.Length, ShellWords.LongestWord)];
        }
    }

    private static bool IsDeclaration(string[] words) => words[0] is "local" or "export" or "readonly" or "declare";

    // In silent mode a menu answers with its first entry.
    private bool IsNotChosen(ShellGuard guard)
    {
        var choice = Choice().Match(guard.Condition);
        var menu = Menu().Match(variables.GetValueOrDefault(choice.Groups["name"].Value) ?? string.Empty);
        return menu.Success && (menu.Groups["first"].Value == choice.Groups["entry"].Value) == guard.IsElse;
    }

    private ScriptStep StepOf(ShellCommand command)
    {
        var words = WithoutPrefixes(command.Words);
        if (words is [] || words[0] == command.Called || IsDeclaration(command.Words))
        {
            return new(StepKind.Nothing, command, []);
        }

        var program = words[0][(words[0].LastIndexOf('/') + 1)..];
        string[] arguments = [.. words.Skip(1).Where(word => !Redirection().IsMatch(word))];
        if (ScriptCalls.ReleaseCall().Match(program) is { Success: true } call)
        {
            var part = calls.OfRelease(program, arguments, ReadAssignments(command.Words));
            return Naming(call.Groups["check"].Success ? StepKind.Check : StepKind.Fetch, command, part is null ? null : [part]);
        }

        if (program is "[" or "[[" && calls.OfComparison(command.Text) is var (compared, variable))
        {
            return new(StepKind.Comparison, command, [compared], variable);
        }

        if (program is "msg_error" or "msg_warn" or "msg_custom" or "msg_ok" && arguments is [.., var hint])
        {
            return new(StepKind.Hint, command, [], calls.Expanded(hint));
        }

        return PackageStep(command, program, arguments) ?? new(KindOf(command, words[0], program, arguments), command, []);
    }

    private ScriptStep? PackageStep(ShellCommand command, string program, string[] arguments)
    {
        var afterInstall = arguments.SkipWhile(word => word is not ("install" or "i" or "add")).Skip(1);
        var isPip = program is "pip" or "pip3" || arguments is ["-m", "pip", ..] || (program is "uv" && arguments is ["pip" or "tool", ..]);
        if (isPip && arguments.Contains("install"))
        {
            return Naming(StepKind.Fetch, command, calls.OfPackages(afterInstall, isOfPython: true));
        }

        if (program is "npm" or "pnpm" or "yarn" && arguments is ["install" or "i" or "add", ..])
        {
            return Naming(StepKind.Fetch, command, calls.OfPackages(afterInstall, isOfPython: false));
        }

        const string Modules = "NODE_MODULE=";
        var set = command.Words.FirstOrDefault(word => word.StartsWith(Modules, StringComparison.Ordinal));
        if (program is "setup_nodejs" && set is not null)
        {
            // Beside an application, these are tools for its build.
            var own = Letters(variables.GetValueOrDefault("APP") ?? string.Empty);
            var modules = set[Modules.Length..].Split(',').Where(module => Letters(module) == own);
            return Naming(StepKind.Fetch, command, calls.OfPackages(modules, isOfPython: false));
        }

        if (program is "setup_meilisearch")
        {
            var meilisearch = calls.OfRelease("check_for_gh_release", ["meilisearch", "meilisearch/meilisearch"], environment: []);
            return Naming(StepKind.Fetch, command, [meilisearch!]);
        }

        return program is "pihole" && arguments is ["-up", ..] ? Naming(StepKind.Fetch, command, ScriptCalls.OfPiHole) : null;
    }

    /// <summary>A name as it is compared: its letters and digits in lower case.</summary>
    public static string Letters(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();

    private static ScriptStep Naming(StepKind kind, ShellCommand command, ScriptPart[]? parts) => parts switch
    {
        null => new(StepKind.Other, command, []),
        [] => new(StepKind.Nothing, command, []),
        _ => new(kind, command, parts),
    };

    private static StepKind KindOf(ShellCommand command, string path, string program, string[] arguments)
    {
        if (program.StartsWith("setup_", StringComparison.Ordinal))
        {
            var what = program["setup_".Length..];
            return PackageSetups.Contains(what) ? StepKind.Packages : OtherIf(!ToolSetups.Contains(what));
        }

        if (HarmlessCommands.Contains(program))
        {
            return StepKind.Nothing;
        }

        return program switch
        {
            "read" => command.IsInner || command.Text.Contains("<<<", StringComparison.Ordinal) ? StepKind.Nothing : StepKind.Question,
            "apk" when arguments.Any(IsOtherRepository) => StepKind.Other,
            "apt" or "apt-get" or "apk" => arguments.Any(IsPackageVerb) ? StepKind.Packages : StepKind.Nothing,
            _ when ContainerTool().IsMatch(program) => arguments.Any(IsImageVerb) ? StepKind.Images : StepKind.Unfamiliar,
            "git" => arguments.Any(word => word is "clone" or "pull" or "fetch") ? StepKind.Other : StepKind.Unfamiliar,
            "dpkg" when arguments is ["-s" or "-l" or "--compare-versions", ..] => StepKind.Nothing,
            "upgrade_packages_with_retry" or "install_packages_with_retry" => StepKind.Packages,
            "source" or "." when arguments is [['<', ..] fetched, ..] => OtherIf(!fetched.Contains(".func", StringComparison.Ordinal)),
            "bash" or "sh" or "su" => RunsOtherCode(program, arguments) ? StepKind.Other : StepKind.Unfamiliar,
            "npm" or "pnpm" or "yarn" when arguments is ["up", ..] => StepKind.Other,
            "eval" or "npx" or "pipx" => StepKind.Other,
            "make" or "composer" or "bundle" when arguments is ["install", ..] => StepKind.Unfamiliar,
            "curl" or "wget" or "curl_with_retry" or "curl_download" => OtherIf(IsOfProgram(command)),
            _ when LibraryFunction().IsMatch(path) || Installer().IsMatch(path) || UpdatesItself(arguments) => StepKind.Other,
            _ => StepKind.Unfamiliar,
        };
    }

    private static StepKind OtherIf(bool bringsProgram) => bringsProgram ? StepKind.Other : StepKind.Nothing;

    private static bool IsPackageVerb(string word) => word is "upgrade" or "dist-upgrade" or "full-upgrade" or "install" or "add";

    // An update of the guest's packages does not know a repository that only a command names.
    private static bool IsOtherRepository(string word) => word is "-X" || word.StartsWith("--repository", StringComparison.Ordinal);

    private static bool IsImageVerb(string word) => word is "pull" or "run" or "up";

    private static bool UpdatesItself(string[] arguments) =>
        arguments is ["install", ..] || arguments.Take(2).Any(word => UpdateVerb().IsMatch(word));

    // A download into a variable is a question. A key or a list of sources serves the packages.
    private static bool IsOfProgram(ShellCommand command)
    {
        var isQuestion = command.IsInner && !command.Words.Any(word => word is "-o" or "-O");
        return !isQuestion && !NoProgram().IsMatch(command.Text);
    }

    private static bool RunsOtherCode(string shell, string[] arguments)
    {
        if (arguments.SkipWhile(word => word is not "-c").Skip(1).FirstOrDefault() is not { } text)
        {
            return shell is not "su";
        }

        // A shell in a shell is not read any further.
        var inner = new ShellScript(text);
        return text.StartsWith('$') || !inner.IsWhole || inner.Commands.Any(command => command.Words.Any(word => word is "-c"))
            || Of([], inner.Commands).Any(step => step.BringsProgram);
    }

    private static Dictionary<string, string> ReadAssignments(string[] words)
    {
        var assignments = new Dictionary<string, string>();
        foreach (var assignment in words.Select(word => Assignment().Match(word)).TakeWhile(assignment => assignment.Success))
        {
            assignments[assignment.Groups["name"].Value] = assignment.Groups["value"].Value;
        }

        return assignments;
    }

    private static string[] WithoutPrefixes(string[] words)
    {
        var first = 0;
        while (first < words.Length && (Assignment().IsMatch(words[first]) || Prefix().IsMatch(words[first])))
        {
            first += words[first] is "-u" or "timeout" ? 2 : 1;
        }

        return [.. words.Skip(first)];
    }

    [GeneratedRegex("""^(?<name>[A-Za-z_]\w*)=(?<value>.*)""", RegexOptions.Singleline)]
    private static partial Regex Assignment();

    [GeneratedRegex("""^(?:\$STD|\$\{STD}|silent|sudo|runuser|env|exec|setsid|nohup|timeout|-[\w-]*)$""")]
    private static partial Regex Prefix();

    [GeneratedRegex("""^(?:[0-9&]?>|<(?!\())""")]
    private static partial Regex Redirection();

    [GeneratedRegex("""^(?:\[\[? )?\$\{?(?<name>\w+)\}? ==? (?<entry>\w+)(?: ]]?)?$""")]
    private static partial Regex Choice();

    [GeneratedRegex("""^\$\(msg_menu "[^"]*"[\s\\]+"(?<first>\w+)""")]
    private static partial Regex Menu();

    [GeneratedRegex("^(?:docker|docker-compose|podman)$")]
    private static partial Regex ContainerTool();

    // Few programs have an underscore in their names.
    [GeneratedRegex("^[a-z0-9]*_[a-z0-9_]+$")]
    private static partial Regex LibraryFunction();

    [GeneratedRegex("""^\./|\.(?:sh|bash|bin|run)$|(?i:update|upgrade|installer|download)[^/]*$""")]
    private static partial Regex Installer();

    [GeneratedRegex("^(?:-up|-{0,2}(?:self-?)?(?:update|upgrade)|pull)$")]
    private static partial Regex UpdateVerb();

    [GeneratedRegex("""(?i:\bgpg\b|\.asc\b|keyring|\bkey(?:\b|_))|-repository_latest|//(?:127\.0\.0\.1|localhost)\b""")]
    private static partial Regex NoProgram();
}
