using System.Text.RegularExpressions;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Forges;

/// <summary>The script that has installed a guest. Packages say nothing of an application that came from an archive.</summary>
internal sealed partial class ScriptInstallation
{
    private const string OnArm = "/lib/ld-linux-aarch64.so.1";

    private readonly bool isWhole;

    /// <param name="text">Its text.</param>
    /// <param name="system">The suffix of its function for the guest's operating system; null if that is unknown.</param>
    public ScriptInstallation(string text, string? system)
    {
        var script = new ShellScript(text);
        if (system is not null)
        {
            script.Redirect(ScriptSystems.SetupCall, $"setup_{system}");
        }

        isWhole = script.IsWhole;
        Steps = ScriptSteps.Of([], script.RunBy(function: null));
    }

    public IReadOnlyList<ScriptStep> Steps { get; }

    /// <summary>
    /// Lists what it may have installed beside packages, containers and some parts, each with the path that shows it in a guest. Null when
    /// each guest has such a program, or no path would show it.
    /// </summary>
    public HelperExtra[]? ExtrasBeside(IEnumerable<ScriptPart> parts)
    {
        var places = parts.Select(part => part.PlaceOfVersion()).ToHashSet();
        var hasContainers = Steps.Any(step => step.Kind is StepKind.Images);
        var others = Steps.Where(step => step.BringsProgram)
            .Where(step => step.Parts is [] || !step.Parts.All(part => places.Contains(part.PlaceOfVersion())))
            .Where(step => !(hasContainers && AddOn().IsMatch(step.Command.Text)));
        var extras = new List<HelperExtra>();
        foreach (var block in others.GroupBy(step => step.Command.Guards.FirstOrDefault()).Take(HelperScriptFacts.MaxCount))
        {
            var paths = block.Key is null ? [] : PathsOf(block.Key);
            if (paths is [])
            {
                return null;
            }

            extras.AddRange(paths.Select(path => new HelperExtra(path, IsUpdated: false)));
        }

        return isWhole ? [.. extras] : null;
    }

    /// <summary>Lists the repositories that it clones with git.</summary>
    public IEnumerable<ScriptPart> Clones()
    {
        var here = "/";
        foreach (var command in Steps.Select(step => step.Command))
        {
            if (command.Words is ["cd", var next, ..])
            {
                here = Path.Combine(here, next);
            }

            var clone = Clone().Match(command.Text);
            var name = clone.Groups["name"].Value;
            var directory = Path.Combine(here, clone.Groups["directory"].Success ? clone.Groups["directory"].Value : name);
            if (ApplicationOrder.IsName(name) && HelperScriptFacts.IsPlace(directory))
            {
                yield return new(name.ToLowerInvariant(), null, null) { Place = $"git:{directory}" };
            }
        }
    }

    private string[] PathsOf(ShellGuard branch)
    {
        if (!branch.IsElse && ArmTest().IsMatch(branch.Condition))
        {
            return [OnArm];
        }

        var inside = Steps.Where(step => step.Command.Guards.FirstOrDefault() == branch);
        return [.. inside.Select(PathOf).OfType<string>().Where(HelperScriptFacts.IsPlace)];
    }

    private static string? PathOf(ScriptStep step)
    {
        if (step.Parts is [{ Place: null } released])
        {
            return released.PlaceOfVersion();
        }

        // An add-on leaves a command for its own updates.
        if (step.BringsProgram && AddOn().Match(step.Command.Text) is { Success: true } addOn)
        {
            return $"/usr/local/bin/update_{addOn.Groups["name"].Value}";
        }

        var isUnpacked = step.BringsProgram || step.Command.Words.Take(2).Contains("tar");
        return isUnpacked && Target().Match(step.Command.Text) is { Success: true } target ? target.Groups["path"].Value : null;
    }

    [GeneratedRegex("""\bgit clone .*https://\S+/(?<name>[\w-]+)(?:\.git)?(?: -b \S+)?(?: (?<directory>[\w/][\w./-]*))?$""")]
    private static partial Regex Clone();

    [GeneratedRegex("""/tools/addon/(?<name>[\w-]+)\.sh""")]
    private static partial Regex AddOn();

    [GeneratedRegex("""^\[\[? \$\(arch_resolve\) == arm64 ]]?$""")]
    private static partial Regex ArmTest();

    [GeneratedRegex("""(?: -[Co]|\.git) (?<path>/(?:opt|etc|srv|var/www)/[\w./-]+)(?: |$)""")]
    private static partial Regex Target();
}
