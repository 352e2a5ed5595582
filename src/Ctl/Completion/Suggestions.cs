using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;

namespace NannyOrleans.Ctl.Completion;

/// <summary>Answers a shell that asks with <c>[suggest]</c> what could stand where somebody types: a line for each.</summary>
internal sealed class Suggestions : SynchronousCommandLineAction
{
    public override int Invoke(ParseResult parseResult)
    {
        // The first word is this program, by whatever path.
        var line = parseResult.Tokens.LastOrDefault(token => token.Type is not TokenType.Directive)?.Value.TrimStart() ?? string.Empty;
        var typed = line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..];
        var word = typed[(typed.LastIndexOf(' ') + 1)..];

        // Options come when they are asked for; else they would hide the few names among them.
        foreach (var found in CommandLine.Build().Parse(typed).GetCompletions(typed.Length).Select(item => item.InsertText ?? item.Label)
            .Where(text =>
                text.StartsWith(word, StringComparison.OrdinalIgnoreCase) && text[0] is not '/' && text[0] is '-' == word.StartsWith('-')))
        {
            parseResult.InvocationConfiguration.Output.WriteLine(found);
        }

        return ExitCodes.Done;
    }
}
