using NannyOrleans.Bench.Unattended;
using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.Judging;
using NannyOrleans.Bench.Unattended.Nights;
using NannyOrleans.Bench.Unattended.World;

if (Options.Read(args) is not { } options)
{
    Console.Error.WriteLine(Options.Usage);
    return args is ["--help"] ? 0 : 2;
}

if (options.Nights > 0)
{
    await Series.Play(options);
    return 0;
}

var scenario = new Scenario(options.Seed, options.Weeks, DateTimeOffset.UtcNow);
Console.WriteLine($"{options.With}, seed {options.Seed}, {options.Weeks} weeks from {scenario.Start:yyyy-MM-dd}");

await using var homelab = await Homelab.Up();
await using IContender contender = options.With switch
{
    Options.UnattendedUpgrades => new UnattendedUpgrades(homelab),
    Options.ShellLoop => new ShellLoop(homelab),
    _ => new Nanny(homelab, options.Programs),
};
var judge = new Judge(Console.WriteLine);
try
{
    await new Year(scenario, homelab, contender, judge).Play();
}
catch (Exception)
{
    // These results may have taken hours. They come without figure lines, which would claim a whole year.
    judge.Say("the year has stopped with an error, so these totals are incomplete");
    judge.Score.PrintTotals();
    throw;
}

judge.Score.PrintTotals();
judge.Score.PrintFigures();
return 0;
