using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// The changes that a notification recipient has not been sent yet: new alerts (most severe first) and resolved alerts.
/// Also counts the earlier alerts that still need attention.
/// </summary>
internal sealed record AlertChanges(
    ImmutableArray<Alert> Raised, ImmutableArray<ProblemNotification> Resolved, int OtherCount);
