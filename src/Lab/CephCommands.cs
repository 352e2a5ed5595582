using System.CommandLine;
using System.Globalization;
using NannyOrleans.Lab.RealCeph;
using NannyOrleans.Lab.Verbs;

namespace NannyOrleans.Lab;

/// <summary>The verbs for a real Ceph, as a person types them.</summary>
internal static class CephCommands
{
    public static IEnumerable<Command> All() => [Judge(), Log(), Starts(), Update(), OldVersion()];

    private static Command Judge() => Verb(
        new("ceph-judge", "Show what came of the writes of a real Ceph's client; exit code 0 when it was not harmed, else 1."),
        (_, directory, plan) => new CephCluster(directory, plan).Judge(Console.Out) ? 0 : 1);

    private static Command Log() => Verb(
        new("ceph-log", "Show each start and stop of a real Ceph's daemons, and each change of its health and of its OSDs."),
        (_, directory, plan) =>
        {
            foreach (var line in new CephCluster(directory, plan).Log()) { Console.Out.WriteLine(line); }
            return 0;
        });

    private static Command Starts()
    {
        var delay = new Argument<string>("SECONDS|never") { Description = $"After the boot; {CephServices.UsualDelay} at first." };
        var kinds = new Argument<string[]>("KIND...") { Description = "Of daemons; none is all.", Arity = ArgumentArity.ZeroOrMore };
        kinds.AcceptOnlyFromAmong(CephDaemon.Kinds);
        var command = OfHost("ceph-starts", "Set when a host's daemons of a real Ceph start, from its present boot on.", Set);
        command.Arguments.Add(delay);
        command.Arguments.Add(kinds);
        return command;

        void Set(ParseResult parsed, CephServices services, string host)
        {
            var (wanted, only) = (parsed.GetValue(delay)!, parsed.GetValue(kinds) ?? []);
            if (wanted is not CephServices.Never && !ushort.TryParse(wanted, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            {
                throw new LabFailure($"`{wanted}` is neither 0 to 65535 seconds nor `never`");
            }

            foreach (var daemon in services.On(host).Where(daemon => only.Length is 0 || only.Contains(daemon.Kind)))
            {
                services.SetDelay(daemon, wanted);
            }
        }
    }

    private static Command Update() => OfHost(
        "ceph-update", "Replace a library of a host's daemons of a real Ceph, as an update does: each runs old code until it restarts.",
        (_, services, host) => services.ReplaceLibrary(host));

    private static Command OldVersion() => OfHost(
        "ceph-old-version", "Restart a host's monitor of a real Ceph as one of an older version, until its next start.",
        (_, services, host) =>
        {
            var monitor = services.On(host).Single(daemon => daemon.Kind is "mon");
            services.Stop([monitor]);
            services.Start(monitor, "ceph_debug_version_for_testing=18.2.0");
        });

    private static Command OfHost(string name, string description, Action<ParseResult, CephServices, string> run)
    {
        var host = CommandLine.Host();
        return Verb(new(name, description) { host }, (parsed, directory, plan) =>
        {
            var chosen = parsed.GetValue(host)!;
            LabVerbs.Known(plan, chosen);
            if (!plan.Ceph!.IsOn(chosen)) { throw new LabFailure($"{chosen} has no Ceph"); }
            run(parsed, new(directory, plan), chosen);
            return 0;
        });
    }

    private static Command Verb(Command command, Func<ParseResult, LabDirectory, LabPlan, int> run)
    {
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            var directory = LabDirectory.At(parsed.GetValue(CommandLine.Dir));
            var plan = directory.RequirePlan();
            return plan.HasRealCeph
                ? Task.FromResult(run(parsed, directory, plan))
                : throw new LabFailure("this lab has no real Ceph: a plan's line `ceph real` gives it one");
        }));
        return command;
    }
}
