using System.CommandLine;
using System.CommandLine.Parsing;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl;

/// <summary>
/// An option whose value is a time. It is read in the zone that its text names, else in that of <c>--time-zone</c>, else in the caller's.
/// The server gets the result, so servers of all releases take it.
/// </summary>
internal sealed class TimeOption : Option<string?>
{
    private const string ZoneName = "--time-zone";

    private readonly MomentRole role;

    /// <summary>Makes the option.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="what">What the time is, without a full stop. The help adds what can be typed.</param>
    /// <param name="role">What the time is for.</param>
    public TimeOption(string name, string what, MomentRole role)
        : base(name)
    {
        this.role = role;
        Description = $"{what}: {Moments.Examples}.";
        HelpName = "TIME";
        Validators.Add(Check);
    }

    /// <summary>True where the server stores the zone. It then decides about a zone such as <c>EST</c>, which it may have stored.</summary>
    public bool IsZoneStored { get; init; }

    /// <summary>Makes the option <c>--time-zone</c> for a command with times.</summary>
    public static Option<string?> Zone() => new(ZoneName)
    {
        Description = "The time zone of days and times, such as Europe/Berlin. Default: yours.",
        HelpName = "ZONE",
    };

    /// <summary>The zone of <c>--time-zone</c>, else the caller's.</summary>
    public TimeZoneInfo ZoneOf(ParseResult parsed) => ZoneOf(parsed.CommandResult).Value;

    /// <summary>The moment that was typed; null when the option is not given.</summary>
    public Moment? Read(ParseResult parsed) =>
        parsed.GetValue(this) is { } text ? Moments.Understand(text, ZoneOf(parsed), TimeProvider.System.GetUtcNow(), role).Value : null;

    /// <summary>The end of a range. A day without a year is the next such day after the start.</summary>
    public Moment? ReadAfter(ParseResult parsed, Moment? start)
    {
        var end = Read(parsed);
        if (start is null || end is null || end.At >= start.At || end.Form is MomentForm.FromNow)
        {
            return end;
        }

        return Moments.Understand(parsed.GetValue(this)!, ZoneOf(parsed), start.At, role).Value ?? end;
    }

    /// <summary>The moment as the API takes it; null when the option is not given.</summary>
    public string? ForServer(ParseResult parsed) => Read(parsed) is { } moment ? Times.ForServer(moment.At) : null;

    /// <summary>Writes a moment of the server's answer in the zone in which this option was read.</summary>
    public string InWords(ParseResult parsed, DateTimeOffset at) => TimeWords.Moment(at, Read(parsed)?.Zone ?? Zones.Local());

    /// <summary>Says how the option was read, for a command whose standard output is for programs.</summary>
    public async Task SayOnStandardError(ParseResult parsed)
    {
        if (Read(parsed) is { } moment)
        {
            await Console.Error.WriteLineAsync($"{Name} is read as {moment.InWords()}.");
        }
    }

    private void Check(OptionResult result)
    {
        if (result is not { Tokens: [var given], Parent: CommandResult command })
        {
            return;
        }

        var zone = ZoneOf(command);
        if (zone.Problem is not null)
        {
            result.AddError($"{ZoneName}: {zone.Problem}");
        }
        else if (Moments.Understand(given.Value, zone.Value, TimeProvider.System.GetUtcNow(), role).Problem is { } problem)
        {
            result.AddError($"{Name}: {problem}");
        }
    }

    private Reading<TimeZoneInfo> ZoneOf(CommandResult command)
    {
        var given = command.Children.OfType<OptionResult>().FirstOrDefault(option => option.Option.Name is ZoneName);
        if (given?.Tokens is not [var name, ..])
        {
            return Reading.Of(Zones.Local());
        }

        return Zones.Find(name.Value, stored: IsZoneStored ? name.Value : null);
    }
}
