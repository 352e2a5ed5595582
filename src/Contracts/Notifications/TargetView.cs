using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Contracts.Notifications;

/// <summary>A target as shown.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Spec">Its fields, as <c>PUT</c> takes them, without <c>url</c> and <c>secret</c>.</param>
/// <param name="Host">The host of its address.</param>
/// <param name="Status">How sending goes.</param>
public sealed record TargetView(string Name, NotificationTarget Spec, string? Host, DeliveryStatus Status);
