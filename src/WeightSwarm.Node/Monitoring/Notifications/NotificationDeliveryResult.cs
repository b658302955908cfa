namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// The result of sending a notification. The detail is the response or the error, as a short phrase without a full
/// stop.
/// </summary>
internal sealed record NotificationDeliveryResult(bool IsDelivered, string Detail);
