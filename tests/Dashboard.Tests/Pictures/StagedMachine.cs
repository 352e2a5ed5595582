using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>An update that a played check finds.</summary>
internal sealed record StagedUpdate(string Name, string From, string To, bool Security = false);

/// <summary>A played guest.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Tags">Its tags in Proxmox VE.</param>
internal sealed record StagedGuest(string Name, params string[] Tags)
{
    /// <summary>What its check finds.</summary>
    public StagedUpdate[] Updates { get; init; } = [];

    /// <summary>Its packages that a person holds on the machine itself.</summary>
    public string[] Held { get; init; } = [];

    /// <summary>The sources beside packages that its check finds.</summary>
    public string[] Sources { get; init; } = [];

    /// <summary>How it differs from a running Debian 13 container.</summary>
    public Func<GuestSeen, GuestSeen> Differs { get; init; } = guest => guest;
}

/// <summary>A played host.</summary>
internal sealed record StagedHost(string Name, params StagedGuest[] Guests)
{
    /// <summary>Whether its agent only watches.</summary>
    public bool WatchOnly { get; init; }

    /// <summary>What its agent can do beyond the usual.</summary>
    public string[] MoreCapabilities { get; init; } = [];

    /// <summary>What its check finds.</summary>
    public StagedUpdate[] Updates { get; init; } = [];
}
