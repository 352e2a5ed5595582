using System.CommandLine;

namespace NannyOrleans.Ctl.Completion;

/// <summary><c>nannyctl completion SHELL</c>: what a shell runs once, to ask this program for each word that is being typed.</summary>
internal static class CompletionCommand
{
    // Each shell hands over the line as it stands, up to the cursor.
    private const string Bash = """
        # nannyctl completion bash >/etc/bash_completion.d/nannyctl
        _nannyctl() {
            local IFS=$'\n'
            COMPREPLY=($("${COMP_WORDS[0]}" '[suggest]' "${COMP_LINE:0:COMP_POINT}" 2>/dev/null))
        }
        complete -F _nannyctl nannyctl
        """;

    private const string Zsh = """
        #compdef nannyctl
        # nannyctl completion zsh >"${fpath[1]}/_nannyctl"
        _nannyctl() {
            local -a found=("${(@f)$("${words[1]}" '[suggest]' "$LBUFFER" 2>/dev/null)}")
            compadd -- ${found:#}
        }
        # Read by a shell's start file it says what it is for; loaded by the shell itself it is asked at once.
        if [[ ${funcstack[1]} == _nannyctl ]]; then _nannyctl; else compdef _nannyctl nannyctl; fi
        """;

    private const string Fish = """
        # nannyctl completion fish >~/.config/fish/completions/nannyctl.fish
        complete --command nannyctl --no-files --arguments "(nannyctl '[suggest]' (commandline --cut-at-cursor | string collect) 2>/dev/null)"
        """;

    public static Command Build()
    {
        var shell = new Argument<string>("SHELL") { Description = "bash, zsh or fish.", HelpName = "SHELL" };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        var command = new Command("completion", "Print the completion script for a shell. Its comment says where to save it.") { shell };
        command.SetAction(parsed => Console.WriteLine(parsed.GetValue(shell) switch { "zsh" => Zsh, "fish" => Fish, _ => Bash }));
        return command;
    }
}
