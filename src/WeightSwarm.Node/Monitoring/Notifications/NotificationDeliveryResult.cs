namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>The result of sending a notification.</summary>
/// <param name="IsDelivered">Whether the receiver accepted it.</param>
/// <param name="Detail">The response or the error, as a short phrase without a full stop.</param>
internal sealed record NotificationDeliveryResult(bool IsDelivered, string Detail);
