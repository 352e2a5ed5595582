using NannyOrleans.Health.Observations;

namespace NannyOrleans.Health.Tests;

/// <summary>Rows as <c>observe.sh</c> prints them.</summary>
internal static class Facts
{
    public static MachineObservation Look(string rows) =>
        ObservationReader.Read(FactSheet.Parse($"guest\n@range\t20000\t30000\n{rows}end\n"), []);

    public static string Container(
        string status = "running",
        string health = "healthy",
        string run = "2",
        int code = 0,
        string policy = "always",
        string keeper = "") =>
        $"@container\tshop-web-1\t{status}\t{health}\t{code}\t0\t{run}\t7\t60\t{policy}\t{keeper}\n";

    public static string Publishes(int listens) => $"@published\tshop-web-1\ttcp\t0.0.0.0\t80\t80\tjava\t{listens}\n";

    // One process, which began at the boot.
    public static string Load(int seconds, int ticks) => $"@clock\t{seconds * 100}\n@work\t0\t7\t{ticks}\tS\tjava\n";

    public static string Port(int port, string unit = "shop.service", int holder = 1) =>
        $"@port\ttcp\t{port:X4}\tshop\t0::/system.slice/{unit}\t{holder}\n";

    public static string Socket(int port, string address = "00000000", string flag = "") =>
        $"@socket\ttcp\t{address}\t{port:X4}\tshop\t{flag}\n";

    // A process outside all units. It began at the tick of its pid.
    public static string Node(int pid, params int[] ports) =>
        $"@process\tnode\t{pid}\t{pid}\n" + string.Concat(ports.Select(port => $"@port\ttcp\t{port:X4}\tnode\t\t{pid}\n"));

    public static string Unit(
        string state = "active", string result = "success", string run = "new", int restarts = 0, int? age = 60, string id = "shop.service",
        string type = "simple", string subState = "", string triggeredBy = "", int skipped = 0, string remains = "no", string flags = "") =>
        $"@unit\t{id}\t{type}\t{state}\t{subState}\t{result}\tenabled\t{triggeredBy}\t{skipped}\t{restarts}\t{run}\t1\t{age}\t{remains}"
        + $"\t{flags}\n";
}
