using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// The changes that a notification receiver has not been sent yet: new alerts (most severe first), resolved alerts, and
/// the number of others that still need attention.
/// </summary>
internal sealed record AlertChanges(
    ImmutableArray<Alert> Raised, ImmutableArray<NotifiedProblem> Resolved, int OtherCount);
