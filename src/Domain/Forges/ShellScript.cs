namespace NannyOrleans.Domain.Forges;

/// <summary>A branch of <c>if</c> or <c>case</c> that a command stands in.</summary>
/// <param name="Block">A number that all branches of one <c>if</c> or <c>case</c> share.</param>
/// <param name="Condition">The words of its condition. That of a <c>case</c> is <c>WORD == PATTERN</c>.</param>
/// <param name="IsElse">True when the branch runs where the condition is false.</param>
internal sealed record ShellGuard(int Block, string Condition, bool IsElse = false);

/// <summary>One simple command.</summary>
/// <param name="Words">Its words, with the assignments before it and its redirections.</param>
/// <param name="Guards">The branches that it stands in, the outermost first.</param>
/// <param name="Function">The function that it stands in; null for none.</param>
/// <param name="IsInner">True in a substitution, or in the condition of a loop: its output or input goes elsewhere.</param>
internal sealed record ShellCommand(string[] Words, ShellGuard[] Guards, string? Function, bool IsInner)
{
    /// <summary>The script's own function that it calls, whose commands are listed too; null for none.</summary>
    public string? Called { get; init; }

    public string Text => string.Join(' ', Words);
}

/// <summary>The simple commands of a script, in the order of its text. Nothing is run or expanded.</summary>
internal sealed class ShellScript
{
    private const int MostCommands = 5000;
    private const int MostWords = 200;
    private const int DeepestNesting = 30;
    private const int LongestCondition = 2000;

    private readonly List<ShellCommand> commands = [];
    private readonly List<ShellGuard> guards = [];
    private readonly Stack<string?> braces = new();
    private ShellGuard? condition;
    private string? nextFunction;
    private bool awaitsPattern;
    private int blocks;

    public ShellScript(string text)
    {
        var words = new ShellWords(text);
        Take(words.Read(), isInner: false);
        IsWhole = words.IsWhole && !IsTooLarge && guards is [] && braces.Count is 0;
    }

    public IReadOnlyList<ShellCommand> Commands => commands;

    /// <summary>False when commands may be missing, or stand in other branches than it seems.</summary>
    public bool IsWhole { get; }

    private bool IsTooLarge => commands.Count > MostCommands || guards.Count > DeepestNesting || braces.Count > DeepestNesting;

    public bool Defines(string function) => commands.Exists(command => command.Function == function);

    /// <summary>Treats every call of a library function as a call of one of the script's own.</summary>
    public void Redirect(string call, string function)
    {
        for (var index = 0; index < commands.Count; index++)
        {
            if (commands[index].Words.SequenceEqual([call]))
            {
                commands[index] = commands[index] with { Words = [function] };
            }
        }
    }

    /// <summary>Lists what a function runs, or with null the script itself. Its functions stand in the place of their calls.</summary>
    public List<ShellCommand> RunBy(string? function)
    {
        var bodies = commands.ToLookup(command => command.Function);
        var seen = new HashSet<string?> { function };
        var run = new List<ShellCommand>();
        Add(function, []);
        return run;

        void Add(string? name, ShellGuard[] around)
        {
            foreach (var command in bodies[name])
            {
                ShellGuard[] all = [.. around, .. command.Guards];
                var called = command.Words.Take(2).FirstOrDefault(bodies.Contains);
                var isNew = called is not null && seen.Count < DeepestNesting && seen.Add(called);
                run.Add(command with { Guards = all, Called = called is not null && seen.Contains(called) ? called : null });
                if (isNew)
                {
                    Add(called, all);
                }
            }
        }
    }

    private void Take(List<ShellToken> tokens, bool isInner)
    {
        var words = new List<ShellToken>();
        foreach (var token in tokens.Append(new(";", IsOperator: true, [])).TakeWhile(_ => !IsTooLarge))
        {
            if (!token.IsOperator)
            {
                words.Add(token);
                continue;
            }

            TakeStatement(words, token.Text, isInner);
            awaitsPattern |= token.Text is ";;";
            words.Clear();
        }
    }

    private void TakeStatement(List<ShellToken> tokens, string end, bool isInner)
    {
        var keywords = 0;
        while (keywords < tokens.Count && TakeKeyword(tokens[keywords].Text))
        {
            isInner |= tokens[keywords].Text is "while" or "until";
            keywords++;
        }

        string[] words = [.. tokens.Skip(keywords).Take(MostWords).Select(token => token.Text)];
        if (words is ["case", var subject, ..])
        {
            guards.Add(new(++blocks, $"{subject} == "));
            awaitsPattern = true;
            words = [.. words.Skip(3)];
        }

        if (words is [])
        {
            return;
        }

        if (awaitsPattern)
        {
            TakePattern(words[0], end);
        }
        else if (words is ["function", _, ..] || (words is [_] && end is "("))
        {
            nextFunction = words[words.Length is 1 ? 0 : 1];
            TakeKeyword(words[^1]);
        }
        else
        {
            TakeCommand(words, tokens, isInner);
        }
    }

    private void TakePattern(string pattern, string end)
    {
        awaitsPattern = end is not ")";
        if (guards is [.., var last])
        {
            guards[^1] = last with { Condition = $"{last.Condition.Split(" == ")[0]} == {pattern}" };
        }
    }

    private void TakeCommand(string[] words, List<ShellToken> tokens, bool isInner)
    {
        var open = condition;
        condition = null;
        foreach (var substituted in tokens.SelectMany(token => token.Inner))
        {
            Take(substituted, isInner: true);
        }

        var command = new ShellCommand(words, [.. guards], braces.FirstOrDefault(name => name is not null), isInner);
        commands.Add(command);
        condition = open;
        NoteInCondition(command.Text);
    }

    private void NoteInCondition(string text)
    {
        if (condition is { Condition.Length: < LongestCondition })
        {
            condition = condition with { Condition = $"{condition.Condition} {text}".TrimStart() };
        }
    }

    private bool TakeKeyword(string word)
    {
        switch (word)
        {
            case "if":
                condition = new(++blocks, string.Empty);
                return true;
            case "elif":
                condition = new(LeaveBranch()?.Block ?? 0, string.Empty);
                return true;
            case "then":
                guards.Add(condition ?? new(++blocks, string.Empty));
                condition = null;
                return true;
            case "else":
                guards.Add((LeaveBranch() ?? new(0, string.Empty)) with { IsElse = true });
                return true;
            case "fi" or "esac":
                LeaveBranch();
                awaitsPattern = false;
                return true;
            case "{":
                braces.Push(nextFunction);
                nextFunction = null;
                return true;
            case "}":
                braces.TryPop(out _);
                return true;
            case "!":
                NoteInCondition(word);
                return true;
            default:
                return word is "do" or "done" or "while" or "until" or "time";
        }
    }

    private ShellGuard? LeaveBranch()
    {
        if (guards is not [.., var last])
        {
            return null;
        }

        guards.RemoveAt(guards.Count - 1);
        return last;
    }
}
