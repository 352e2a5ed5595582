using System.Globalization;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Checks;

/// <summary>
/// The only code that knows the names and failure texts of health checks. They are released: agents send them, tasks store them, and
/// owners type the names into <c>ignore</c>. So none of them may change, and a text that is not recognised is kept as it is.
/// </summary>
public static class CheckText
{
    /// <summary>The text of <see cref="FailureType.Frozen"/>, which the agent also uses for other commands.</summary>
    public const string FrozenText =
        "the VM's file systems are frozen; if no backup of it runs, thaw them: qm guest cmd VMID fsfreeze-thaw";

    private const string OnPort = " on port ";
    private const string StatusPrefix = "status ";
    private const string FailedPrefix = "failed: ";

    private static readonly (CheckId Id, string Text)[] FixedNames =
    [
        (new(CheckType.Machine), "guest"),
        (new(CheckType.Boot), "boot"),
        (new(CheckType.Server), "NannyOrleans server"),
        (new(CheckType.Packages), "packages"),
        (new(CheckType.Application), "application"),
        (new(CheckType.ReleaseUpgrade), "release upgrade"),
        (new(CheckType.NameResolution), "DNS"),
        (new(CheckType.DefaultRoute), "default route"),
        (new(CheckType.Forwarding, "IPv4"), "IPv4 forwarding"),
        (new(CheckType.Forwarding, "IPv6"), "IPv6 forwarding"),
        (new(CheckType.Docker), "Docker engine"),
        (new(CheckType.Podman), "Podman"),
        (new(CheckType.DnsServer), "name server"),
        (new(CheckType.WebInterface), "web interface"),
        (new(CheckType.Storage), "list of storages"),
    ];

    private static readonly (CheckType Type, string Prefix)[] PortPrefixes =
    [
        (CheckType.TcpPort, "tcp port "),
        (CheckType.UdpPort, "udp port "),
        (CheckType.Site, "site on port "),
    ];

    private static readonly (CheckType Type, string Prefix)[] NamePrefixes =
    [
        (CheckType.Unit, "unit "),
        (CheckType.Container, "container "),
        (CheckType.Process, "process "),
        (CheckType.ServiceStart, "start of "),
        (CheckType.ServiceReload, "reload of "),
        (CheckType.DnsLookup, "lookup of "),
        (CheckType.Address, "address "),
        (CheckType.Route, "route to "),
        (CheckType.FirewallChain, "firewall chain "),
        (CheckType.Storage, "storage "),
        (CheckType.NetworkPort, "network port "),
        (CheckType.CorosyncLink, "corosync link "),
        (CheckType.PciDriver, "driver of "),
        (CheckType.GuestDevice, "device "),
        (CheckType.SecondAddress, "second address "),
        (CheckType.DatabaseFile, "database "),
        (CheckType.PendingChange, "pending change of "),
    ];

    private static readonly (CheckFailure Failure, string Text)[] FixedFailures =
    [
        (new(FailureType.Gone), "gone"),
        (new(FailureType.NeedsPassword), "it waits for a password or passphrase"),
        (new(FailureType.Suspended), "its process is suspended"),
        (new(FailureType.Stopped), "it is stopped"),
        (new(FailureType.StateUnknown), "its host cannot tell whether it runs"),
        (new(FailureType.Frozen), FrozenText),
        (new(FailureType.StillStarting), "it is still starting"),
        (new(FailureType.NotStarted), "the boot has not started it yet"),
        (new(FailureType.NotEnabled), "it is not enabled, so the boot did not start it"),
        (new(FailureType.StartedByBoot), "it was stopped before, and the boot has started it"),
        (new(FailureType.NoAnswer), "no answer"),
        (new(FailureType.LoopbackOnly), "it now listens only on localhost"),
        (new(FailureType.NotAccepting), "it does not accept connections"),
        (new(FailureType.Off), "it is off"),
        (new(FailureType.RulesLost), "it has lost rules"),
        (new(FailureType.DataLost), "it has lost its data"),
        (new(FailureType.DataUnknown), "it may have lost its data"),
        (new(FailureType.DnsStatus, Code: CheckFailure.ServerFailure), "status SERVFAIL"),
        (new(FailureType.DnsStatus, Code: CheckFailure.NoSuchName), "status NXDOMAIN"),
        (new(FailureType.DnsStatus, Code: CheckFailure.Refused), "status REFUSED"),
    ];

    /// <summary>Prints the name of a check.</summary>
    public static string Print(CheckId id)
    {
        if (id is { Type: CheckType.Site, Name: not "" })
        {
            return $"site {id.Name}{OnPort}{id.Port}";
        }

        if (id.Type is CheckType.Greeting)
        {
            return $"{id.Name} server{OnPort}{id.Port}";
        }

        if (Array.Find(PortPrefixes, known => known.Type == id.Type).Prefix is { } portPrefix)
        {
            return $"{portPrefix}{id.Port}";
        }

        return Array.Find(FixedNames, known => known.Id == id).Text
            ?? Array.Find(NamePrefixes, known => known.Type == id.Type).Prefix + id.Name;
    }

    /// <summary>Reads the name of a check.</summary>
    public static CheckId ReadId(string name)
    {
        if (Array.Find(FixedNames, known => known.Text == name).Id is { } id)
        {
            return id;
        }

        foreach (var (type, prefix) in PortPrefixes)
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal) && ReadNumber(name[prefix.Length..]) is { } port)
            {
                return new(type, Port: port);
            }
        }

        foreach (var (type, prefix) in NamePrefixes)
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal))
            {
                return new(type, name[prefix.Length..]);
            }
        }

        if (name.Split(' ') is ["site", not "" and var site, "on", "port", var number] && ReadNumber(number) is { } sitePort)
        {
            return CheckId.Site(sitePort, site);
        }

        if (name.Split(' ') is [var protocol, "server", "on", "port", var text] && ReadNumber(text) is { } serverPort)
        {
            return new(CheckType.Greeting, protocol, serverPort);
        }

        return new(CheckType.Other, name);
    }

    /// <summary>Prints a failure.</summary>
    public static string Print(CheckFailure failure)
    {
        if (Array.Find(FixedFailures, known => known.Failure == failure).Text is { } text)
        {
            return text;
        }

        return failure.Type switch
        {
            FailureType.HttpStatus or FailureType.DnsStatus => $"{StatusPrefix}{failure.Code}",
            FailureType.Failed => FailedPrefix + failure.Detail,
            _ => failure.Detail,
        };
    }

    /// <summary>Reads a failure.</summary>
    public static CheckFailure ReadFailure(string text)
    {
        if (Array.Find(FixedFailures, known => known.Text == text).Failure is { } failure)
        {
            return failure;
        }

        if (text.StartsWith(FailedPrefix, StringComparison.Ordinal))
        {
            return new(FailureType.Failed, text[FailedPrefix.Length..]);
        }

        if (text.StartsWith(StatusPrefix, StringComparison.Ordinal) && ReadNumber(text[StatusPrefix.Length..]) is { } code)
        {
            return new(code < 100 ? FailureType.DnsStatus : FailureType.HttpStatus, Code: code);
        }

        return CheckFailure.Describe(text);
    }

    /// <summary>Describes a failed check in a few words, such as "port 80 stopped answering".</summary>
    public static string Describe(HealthResult failed)
    {
        var (id, failure) = (failed.Id, failed.Failure);
        if (id.IsRequest && failure is { Type: FailureType.HttpStatus or FailureType.DnsStatus })
        {
            return $"the {id} answers {Print(failure)[StatusPrefix.Length..]}";
        }

        // The output of the owner's command may contain a password, and this text ends up in notifications.
        if (id.Type is CheckType.Other && failure?.Detail.Split(' ') is ["exit", "code", var exitCode, ..])
        {
            return $"{id}: exit code {exitCode}";
        }

        return (id.Type, failure?.Type) switch
        {
            (CheckType.TcpPort, FailureType.Gone) => $"port {id.Port} stopped answering",
            (CheckType.TcpPort, FailureType.LoopbackOnly) => $"port {id.Port} now listens only on localhost",
            (CheckType.TcpPort, FailureType.NotAccepting) => $"port {id.Port} stopped accepting connections",
            (CheckType.UdpPort, FailureType.Gone) => $"UDP port {id.Port} was closed",
            (CheckType.Unit, FailureType.Gone) => $"{id.Name} stopped running",
            (CheckType.Unit, FailureType.Failed) => $"{id.Name} {failure}",
            (CheckType.ServiceReload, _) => $"{id.Name} is still running, but could not reload its code or configuration",
            (CheckType.Container, FailureType.Gone) => $"{id} stopped running",
            (CheckType.Container, FailureType.Failed) => failure!.Detail is "unhealthy" ? $"{id} is unhealthy" : $"{id} {failure}",
            (CheckType.Docker, FailureType.Gone) => "the Docker engine stopped running",
            (CheckType.Site or CheckType.DnsServer, _) or (CheckType.Greeting, FailureType.NoAnswer) => $"the {id} stopped answering",
            (CheckType.DnsLookup, _) => $"the DNS server stopped resolving {id.Name}",
            (CheckType.Forwarding, _) => $"{id} is off",
            (CheckType.DefaultRoute or CheckType.Address or CheckType.SecondAddress or CheckType.Route, FailureType.Gone) =>
                $"the {id} is gone",
            (CheckType.DatabaseFile, FailureType.DataLost) => $"the {id} has lost its data",
            (CheckType.DatabaseFile, FailureType.DataUnknown) => $"the {id} may have lost its data",
            (CheckType.FirewallChain, FailureType.Gone or FailureType.RulesLost) => $"the {id} has lost rules",
            (CheckType.WebInterface, FailureType.NoAnswer) => "the web interface stopped answering",
            (CheckType.Storage or CheckType.NetworkPort or CheckType.CorosyncLink or CheckType.GuestDevice, FailureType.Gone) =>
                $"{id} is gone",
            (CheckType.PciDriver, FailureType.Gone) => $"{id.Name} has lost its driver",
            (CheckType.Boot, FailureType.StillStarting) => "the machine has not finished booting",
            (CheckType.Machine, _) => $"the machine does not answer ({failure})",
            _ => $"{id}: {failure}",
        };
    }

    /// <summary>Describes the first few failed checks in one line.</summary>
    public static string Summarize(IReadOnlyList<HealthResult> failed)
    {
        var first = string.Join("; ", failed.Take(3).Select(Describe));
        return failed.Count > 3 ? $"{first}; {failed.Count - 3} more" : first;
    }

    /// <inheritdoc cref="Summarize(IReadOnlyList{HealthResult})"/>
    public static string Summarize(IReadOnlyList<ProbeResult> failed) => Summarize(failed.ToChecks());

    // Only the spelling that Print uses counts, so that reading and printing returns the same text.
    private static int? ReadNumber(string text)
    {
        var isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        return isNumber && $"{number}" == text ? number : null;
    }
}
