using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Dependencies;

/// <summary>Builds the guests of one cluster by name. Each guest has an address of its own.</summary>
internal sealed class Estate
{
    private readonly Dictionary<string, GuestSeen> guests = [];

    public GuestSeen this[string name]
    {
        get
        {
            var number = guests.Count;
            guests.TryAdd(name, Some.Container(100 + number, name) with { Addresses = [$"10.0.{number / 256}.{number % 256}"] });
            return guests[name];
        }
        set => guests[name] = value;
    }

    /// <summary>Reads connections such as <c>proxy>app app>db</c>, and startup orders such as <c>dns=1</c>.</summary>
    public static Estate Parse(string text)
    {
        var estate = new Estate();
        foreach (var word in text.Split(' '))
        {
            if (word.Split('>') is [var dependent, var provider])
            {
                estate.AddPeer(dependent, GuestPeer.Server, provider, 80);
            }
            else
            {
                var parts = word.Split('=');
                estate[parts[0]] = estate[parts[0]] with { StartupOrder = parts is [_, [var digit]] ? digit - '0' : null };
            }
        }

        return estate;
    }

    public Estate AddPeer(string guest, string kind, string other, int port = 0)
    {
        var peer = new GuestPeer(kind, this[other].Addresses![0]) { Port = port };
        this[guest] = this[guest] with { Peers = [.. this[guest].Peers ?? [], peer] };
        return this;
    }

    public DependencyGraph Discover(params string[] serverMacs) => new(guests.Values.Select(View), serverMacs.ToHashSet());

    public string[] Describe(params string[] serverMacs)
    {
        var graph = Discover(serverMacs);
        return
        [
            .. graph.Dependencies.Select(use =>
                $"{NameOf(use.Dependent)}>{NameOf(use.Provider)}: {string.Join(", ", use.Reasons.Select(reason => reason.Text))}"),
        ];

        string NameOf(Vmid vmid) => graph.Guests[vmid].Name;
    }

    public static GuestView View(GuestSeen seen) =>
        new($"{Some.Cluster}-lxc-{seen.Vmid}", seen, seen.Status, PlatformFamily.Debian, GuestManagement.Agentless, null);
}
