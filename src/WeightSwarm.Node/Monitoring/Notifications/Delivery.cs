namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>The result of sending a notification.</summary>
/// <param name="IsDone">Whether the receiver accepted it.</param>
/// <param name="Answer">The response or the error, as a short phrase without a full stop.</param>
internal sealed record Delivery(bool IsDone, string Answer);
