namespace NannyOrleans.Domain.Settings;

/// <summary>Something that is off until the owner accepts it.</summary>
/// <param name="Name">Its name in a request, such as <c>revert</c>.</param>
/// <param name="Title">The label of its checkbox, such as <c>Revert bad updates</c>.</param>
/// <param name="Found">What it applies to, such as <c>2 VMs</c>.</param>
/// <param name="Allows">What accepting it allows, in plain words.</param>
public sealed record Offer(string Name, string Title, string Found, IReadOnlyList<string> Allows)
{
    /// <summary>True when the owner has said no. It can still be accepted by name.</summary>
    public bool IsDeclined { get; init; }
}
