using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Spectre.Console;

namespace NannyOrleans.Ctl.Listings;

/// <summary>What <c>--output</c> can be.</summary>
internal enum OutputForm
{
    Table,
    Json,
    Yaml,
    Csv,
}

/// <summary>Writes what the server has answered: as a table for a person, or as json, yaml or csv for a program.</summary>
/// <param name="console">Where to.</param>
/// <param name="form">How.</param>
/// <param name="now">The clock, for times such as <c>12 min ago</c>; null to write them exactly.</param>
internal sealed class Listing(IAnsiConsole console, OutputForm form, DateTimeOffset? now)
{
    /// <summary>The option of all commands that list or show something.</summary>
    public static Option<OutputForm> Option { get; } = Forms();

    /// <summary>Whether a person reads it: only then there is anything beside the list itself.</summary>
    public bool IsTable => form is OutputForm.Table;

    public static Listing For(ParseResult parsed, OutputForm? form = null) =>
        new(AnsiConsole.Console, form ?? parsed.GetValue(Option), Console.IsOutputRedirected ? null : TimeProvider.System.GetUtcNow());

    /// <summary>Writes a list.</summary>
    /// <param name="columns">What a table and csv have of each row; json and yaml have all.</param>
    /// <param name="rows">The rows.</param>
    /// <param name="none">What a person is told when there are none; null for a table without rows.</param>
    public void Write<T>(IReadOnlyList<Column<T>> columns, IReadOnlyList<Answer<T>> rows, string? none)
        where T : class
    {
        switch (form)
        {
            case OutputForm.Csv:
                Raw(Texts.Csv(
                    [columns.Select(column => column.Name), .. rows.Select(row => columns.Select(column => Plain(column.Value(row))))]));
                break;
            case OutputForm.Table when rows.Count is 0 && none is not null:
                Say(none);
                break;
            case OutputForm.Table:
                Table(columns, rows);
                break;
            default:
                Write(rows);
                break;
        }
    }

    /// <summary>Writes an answer whole, as json or yaml; false when it is asked for in another form.</summary>
    public bool Write<T>(Answer<T> answer)
        where T : class => WriteWhole(answer.Document);

    /// <summary>Writes some answers whole, as a list in json or yaml; false when they are asked for in another form.</summary>
    public bool Write<T>(IEnumerable<Answer<T>> answers)
        where T : class => WriteWhole(new JsonArray([.. answers.Select(answer => answer.Document.DeepClone())]));

    /// <summary>Tells a person something beside the list.</summary>
    public void Say(string text)
    {
        if (IsTable)
        {
            Raw(string.Concat(WordWrap.Lines(Safe.Line(text), console.Profile.Width).Select(line => $"{line}\n")));
        }
    }

    /// <summary>Tells a person a command. It stays on one line, so that it can be copied.</summary>
    public void SayWhole(string command)
    {
        if (IsTable)
        {
            Raw($"{Safe.Line(command)}\n");
        }
    }

    /// <summary>A moment as this reader wants it; null when there is none.</summary>
    public string? When(DateTimeOffset? moment, TimeForm exact = TimeForm.Minute) =>
        (moment, now) switch
        {
            (null, _) => null,
            ({ } at, { } clock) => Times.Relative(at, clock),
            ({ } at, null) => Times.Exact(at, exact),
        };

    private static Option<OutputForm> Forms()
    {
        var option = new Option<OutputForm>("--output", "-o") { Description = "table (default), json, yaml or csv.", HelpName = "FORM" };
        option.Validators.Add(result =>
        {
            // The parser also takes numbers and lists for a member of an enum.
            if (result.Tokens is [var given] && !given.Value.All(char.IsAsciiLetter))
            {
                result.AddError($"{option.Name} must be the name of a form.");
            }
        });
        option.CompletionSources.Clear(); // .NET's own spelling
        option.CompletionSources.Add("table", "json", "yaml", "csv");
        return option;
    }

    private bool WriteWhole(JsonNode document)
    {
        if (form is OutputForm.Json or OutputForm.Yaml)
        {
            Raw(form is OutputForm.Json ? Texts.Json(document) : Texts.Yaml(document));
            return true;
        }

        return false;
    }

    private void Raw(string text)
    {
        console.Profile.Out.Writer.Write(text);
        console.Profile.Out.Writer.Flush();
    }

    private void Table<T>(IReadOnlyList<Column<T>> wanted, IReadOnlyList<Answer<T>> rows)
        where T : class
    {
        var filled = InTableOrder(wanted).Select(column => (Column: column, Cells: Cells(column, rows))).ToList();
        if (now is not null && rows.Count > 0)
        {
            filled.RemoveAll(one => one.Column.Rank > 0 && one.Cells.All(cell => cell.Length is 0)); // a terminal has little room
        }

        var natural = filled.Select(one => one.Cells.Append(one.Column.Title).Max(TableLayout.WidthOf)).ToArray();
        var layout = TableLayout.Fit(natural, [.. filled.Select(one => one.Column)], console.Profile.Width);
        var shown = layout.Columns.Zip(layout.Widths, (place, width) => (filled[place].Column, filled[place].Cells, Width: width))
            .ToArray();
        var table = new Table().Border(TableBorder.Rounded);
        foreach (var (column, _, width) in shown)
        {
            table.AddColumn(new TableColumn(new Text(TableLayout.Cut(column.Title, width))) { NoWrap = true });
        }

        foreach (var row in Enumerable.Range(0, rows.Count))
        {
            table.AddRow(shown.Select(one => new Text(
                TableLayout.Cell(one.Cells[row], one.Width, one.Column.Lines), one.Column.IsState ? Mood(one.Cells[row]) : null)));
        }

        console.Write(table);
    }

    private static IEnumerable<T> InTableOrder<T>(IReadOnlyList<T> columns)
        where T : Column => columns
        .Where(column => column.After is null).OrderBy(column => column.IsId)
        .SelectMany(column => columns.Where(follower => follower.After == column.Name).Prepend(column))
        .Where(column => column.IsInTable);

    private string[] Cells<T>(Column<T> column, IReadOnlyList<Answer<T>> rows)
        where T : class
    {
        var cells = rows.Select(row => Safe.Line(Shown(column, row))).ToArray();
        if (!column.IsId || now is null)
        {
            return cells;
        }

        var length = ShortIds.LengthFor(cells);
        return [.. cells.Select(id => ShortIds.Begin(id, length))];
    }

    private string? Shown<T>(Column<T> column, Answer<T> row)
        where T : class
    {
        return column switch
        {
            { Words: { } words } => words(row),
            { Time: { } exact } => When(Times.Read(column.Value(row)), exact),
            _ => Plain(column.Value(row)),
        };
    }

    /// <summary>A value as text: a list with commas, nothing for what is not known.</summary>
    public static string? Plain(JsonNode? value) => value switch
    {
        null => null,
        JsonArray list => string.Join(", ", list.Select(Plain)),
        JsonValue text when text.GetValueKind() is JsonValueKind.String => text.GetValue<string>(),
        _ => value.ToJsonString(),
    };

    private static Style? Mood(string state) => state.Split(' ', ',', ':')[0] switch
    {
        "succeeded" or "completed" or "online" or "ok" or "installed" or "restarted" or "fine" or "compliant" => new(Color.Green),
        "failed" or "interrupted" or "offline" or "problem" or "timeout" or "refused" or "urgent" => new(Color.Red),
        "upgraded" or "worked" => new(Color.Green),
        "error" or "overdue" or "failing" or "blocked" => new(Color.Red),
        "security" or "unknown" or "warning" or "waiting" or "cancelled" or "held" or "left" or "needs-work" => new(Color.Yellow),
        "not" or "needs" or "skipped" or "undone" or "partly" => new(Color.Yellow),
        _ => null,
    };
}
