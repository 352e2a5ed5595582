using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Verdicts;

/// <summary>The words for the items of sources beside packages.</summary>
public static class ApplicationWords
{
    /// <summary>Cause and cure for an item, in its script's words where there are any; null where the state says all.</summary>
    public static string? ReasonOf(ApplicationSeen item)
    {
        if (!string.IsNullOrWhiteSpace(item.Reason))
        {
            return Digests.Shorten(item.Reason);
        }

        return item.State switch
        {
            ApplicationState.Unknown when item.LeftAlone is ApplicationSeen.ContainerStopped =>
                "It was stopped while it lacked a newer image. Start it and update it, or remove its container.",
            ApplicationState.Unknown => "Its newest version is not known.",
            ApplicationState.BuiltLocally => "Its image was built on the machine, so no registry has it. Build it again to update it.",
            ApplicationState.Unauthorized => "Its registry has refused the request. Sign in to the registry on the machine, as root.",
            ApplicationState.RateLimited => "Its registry allows no more requests now. It is asked again in some hours.",
            ApplicationState.NoAnswer => "Its registry has not answered. Check the network and the proxy of the machine.",
            ApplicationState.Pinned => "Its image is named by a digest. Change the digest to update it.",
            ApplicationState.Managed => "Another program updates it.",
            _ when item.LeftAlone is { } code => $"The cause is {code}.",
            _ => null,
        };
    }
}
