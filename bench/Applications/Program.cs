using NannyOrleans.Bench;
using NannyOrleans.Bench.Applications;

if (Arguments.Parse(args) is not { } arguments)
{
    Console.Error.WriteLine(Arguments.Usage);
    return args is ["--help"] ? 0 : 2;
}

var baseline = arguments.Baseline is null ? null : await Play("baseline", arguments.Baseline);
var results = await Play("tested", arguments.Programs);
Summary.NoteFigures(results, arguments.Chosen.Count);
if (arguments.MeasuresDowntime)
{
    Summary.CompareDowntime(results);
}

if (baseline is not null)
{
    Summary.Compare(baseline, results);
}

Figures.Print();
return 0;

async Task<List<CaseResult>> Play(string name, Programs programs)
{
    var folder = Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"{name}-{Environment.ProcessId}")).FullName;
    var logs = Directory.CreateDirectory($"{arguments.Keep ?? folder}/{name}-{DateTime.UtcNow:yyyyMMdd-HHmmss}").FullName;
    try
    {
        Console.WriteLine($"{name} build: {(await Command.Run(programs.Ctl, "--version")).Trim()}");
        var played = await new Round(folder, logs, arguments.MeasuresDowntime).Play(arguments.Chosen, programs);
        played.ForEach(result => Console.WriteLine(string.Join("\n    ", result.Describe())));
        return played;
    }
    finally
    {
        await Command.Try(["rm", "-rf", "--one-file-system", folder]);
    }
}
