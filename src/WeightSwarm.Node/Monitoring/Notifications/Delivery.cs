namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>What came of a message.</summary>
/// <param name="IsDone">The receiver took it.</param>
/// <param name="Answer">What it said, or why it could not be asked: a few words without their full stop.</param>
internal sealed record Delivery(bool IsDone, string Answer);
