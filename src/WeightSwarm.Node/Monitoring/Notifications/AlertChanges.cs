using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>The changes in alerts that a notification receiver has not been sent yet.</summary>
/// <param name="Raised">New alerts, most severe first.</param>
/// <param name="Resolved">Alerts that have been resolved.</param>
/// <param name="OtherCount">Number of other alerts that still need attention.</param>
internal sealed record AlertChanges(
    ImmutableArray<Alert> Raised, ImmutableArray<NotifiedProblem> Resolved, int OtherCount);
