using System.CommandLine;
using System.Text;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Commands;

/// <summary><c>nannyagent set</c>: switches one permission in the configuration, and keeps its other lines.</summary>
internal static class SetCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Func<ParseResult, Terminal> terminalOf, Option<string> config)
    {
        var key = new Argument<string>("KEY") { Description = "watch_only, update_commands, boot_once or api_url." };
        var value = new Argument<string>("VALUE") { Description = "true or false; for api_url, the server's address." };
        const string What = "Set what this host allows, in its configuration file. It counts after: systemctl restart nannyagent";
        var command = new Command("set", What) { key, value, config };
        command.SetAction(
            (parsed, _) => Run(terminalOf(parsed), parsed.GetValue(key)!, parsed.GetValue(value)!, parsed.GetValue(config)!));
        return command;
    }

    private static async Task<int> Run(Terminal terminal, string typedKey, string typedValue, string configPath)
    {
        string[] keys = ["watch_only", "update_commands", "boot_once", "api_url"];
        if (Array.Find(keys, known => TypedValue.IsName(typedKey, known)) is not { } key)
        {
            return terminal.Fail(AgentCommands.WrongUse, $"KEY: '{PlainText.Of(typedKey, 80)}' is none of {string.Join(", ", keys)}");
        }

        var isOn = false;
        IReadOnlyList<Uri> servers = [];
        if ((key is "api_url" ? ServerUrl.ParseAll(typedValue, out servers) : TypedValue.StrictBoolean(typedValue, out isOn)) is { } wrong)
        {
            return terminal.Fail(AgentCommands.WrongUse, $"VALUE: {wrong}");
        }

        if (key is "boot_once" && isOn && await new BootTrial(terminal.Host, TimeProvider.System).FindObstacle() is { } unsupported)
        {
            return terminal.Fail(AgentCommands.Failed, $"boot_once stays off. {unsupported}");
        }

        var value = key is "api_url" ? ServerUrl.Text(servers, ", ") : isOn ? "true" : "false";
        var line = $"{key}: {value}";
        var path = terminal.Host.At(Path.GetFullPath(configPath));
        try
        {
            Replace(File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path, key, line);
        }
        catch (ConfigException e)
        {
            return terminal.Fail(AgentCommands.WrongUse, $"{e.Message}\nNothing was changed. Write this line yourself: {line}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return terminal.Fail(AgentCommands.Failed, e.Message);
        }

        terminal.Output.WriteLine($"{path} has {line}. It counts from the agent's next start.");
        return AgentCommands.Done;
    }

    private static void Replace(string path, string key, string line)
    {
        var others = SavedText.Decode(File.ReadAllBytes(path)).TrimEnd('\n').Split('\n').Where(other => !Sets(other, key));
        var text = $"{string.Join('\n', others)}\n{line}\n";
        AgentConfig.Parse(path, text); // the agent must still start with it

        var mode = File.GetUnixFileMode(path);
        DurableFile.Write(path, Encoding.UTF8.GetBytes(text));
        File.SetUnixFileMode(path, mode);
    }

    private static bool Sets(string line, string key)
    {
        var end = line.IndexOfAny([':', '=']);
        return end > 0 && TypedValue.IsName(line[..end].Trim(), key);
    }
}
