using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Applications;

/// <summary>A command that runs as root in a guest, before or after each of its updates.</summary>
/// <param name="Command">One line for <c>sh -c</c>.</param>
public sealed record UpdateCommand(string Command)
{
    /// <summary>The most characters of any command that a person sets.</summary>
    public const int MaxLength = 1000;

    /// <summary>How long it may run where nobody says, in seconds.</summary>
    public const int UsualSeconds = 300;

    /// <summary>How long it may run: 1 to 86400 seconds, else 300.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? TimeoutSeconds { get; init; }

    /// <summary>What its failure means; <c>fail</c> where nobody says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CommandFailure? OnFailure { get; init; }

    /// <summary>True for one line of up to <see cref="MaxLength"/> characters.</summary>
    public static bool IsLine(string? text) => !string.IsNullOrWhiteSpace(text) && text.Length <= MaxLength && !text.Any(char.IsControl);

    /// <summary>Names the first wrong field and its cure; null when all are right.</summary>
    public (string Field, string Cure)? Problem()
    {
        if (!IsLine(Command))
        {
            return ("command", $"A command is one line of up to {MaxLength} characters. Put a longer one into a script in the guest.");
        }

        if (TimeoutSeconds is < 1 or > 86400)
        {
            return ("timeout_seconds", "It must be from 1 to 86400.");
        }

        return null;
    }
}

/// <summary>What it means when a command around an update fails, or runs out of time.</summary>
[JsonConverter(typeof(WireEnumConverter<CommandFailure>))]
public enum CommandFailure
{
    /// <summary>The update fails. After a command before it, nothing is installed.</summary>
    [JsonStringEnumMemberName("fail")]
    Fail,

    /// <summary>The update goes on, with a warning.</summary>
    [JsonStringEnumMemberName("warn")]
    Warn,
}
