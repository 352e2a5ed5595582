using System.Globalization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Settings;

/// <summary>The guest settings of a scope while a form edits them. An empty text is a field that is left out.</summary>
public sealed class GuestSettingsDraft(GuestSettings start)
{
    internal string? GuestAgent { get; set; } = $"{start.GuestAgent}";

    internal string? AllowCommands { get; set; } = $"{start.AllowCommands}";

    internal string? AskForges { get; set; } = $"{start.AskForges}";

    internal string? AskRegistries { get; set; } = $"{start.AskRegistries}";

    internal string? MinimumAgeDays { get; set; } = $"{start.MinimumAgeDays}";

    internal List<ApplicationDraft> Applications { get; } = [.. (start.Applications ?? []).Select(known => new ApplicationDraft(known))];

    internal CommandDraft Before { get; } = new("before", start.Before);

    internal CommandDraft After { get; } = new("after", start.After);

    /// <summary>The request's body. The API judges it; only a length of time is read here.</summary>
    internal GuestSettings Read(Dictionary<string, string[]> errors) => new()
    {
        GuestAgent = Enum.TryParse<GuestAgentUse>(GuestAgent, out var use) ? use : null,
        AllowCommands = bool.TryParse(AllowCommands, out var allows) ? allows : null,
        AskForges = bool.TryParse(AskForges, out var asks) ? asks : null,
        AskRegistries = bool.TryParse(AskRegistries, out var compares) ? compares : null,
        MinimumAgeDays = int.TryParse(MinimumAgeDays, CultureInfo.InvariantCulture, out var days) ? days : null,
        Applications = [.. Applications.Select(application => application.Read())],
        Before = Before.Read(errors),
        After = After.Read(errors),
    };
}

/// <summary>One application of a <see cref="GuestSettingsDraft"/>.</summary>
internal sealed class ApplicationDraft(Application? start)
{
    public string? Name { get; set; } = start?.Name;

    public string? VersionCommand { get; set; } = start?.VersionCommand;

    public string? UpdateCommand { get; set; } = start?.UpdateCommand;

    public string? Repository { get; set; } = start?.Repository;

    public Application Read() =>
        new(Name ?? string.Empty, VersionCommand ?? string.Empty, UpdateCommand ?? string.Empty) { Repository = Repository };
}

/// <summary>The command before or after an update, in a <see cref="GuestSettingsDraft"/>.</summary>
internal sealed class CommandDraft(string when, UpdateCommand? start)
{
    public string When => when;

    public string? Command { get; set; } = start?.Command;

    public string? Limit { get; set; } = start?.TimeoutSeconds switch
    {
        null => null,
        { } seconds when seconds % 60 is 0 => FormattableString.Invariant($"{seconds / 60}m"),
        { } seconds => FormattableString.Invariant($"{seconds}s"),
    };

    public string? OnFailure { get; set; } = start?.OnFailure is CommandFailure.Warn ? nameof(CommandFailure.Warn) : string.Empty;

    public UpdateCommand? Read(Dictionary<string, string[]> errors)
    {
        if (string.IsNullOrWhiteSpace(Command))
        {
            return null;
        }

        var command = new UpdateCommand(Command) { OnFailure = OnFailure is nameof(CommandFailure.Warn) ? CommandFailure.Warn : null };
        if (string.IsNullOrWhiteSpace(Limit))
        {
            return command;
        }

        var seconds = Amounts.Read(Limit, "timeout_seconds");
        if (seconds.Problem is { } problem)
        {
            errors[$"{when}.timeout_seconds"] = [problem];
            return command;
        }

        return command with { TimeoutSeconds = seconds.Value };
    }
}
