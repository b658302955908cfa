using System.Collections.Immutable;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>The changes that a receiver has not been notified of yet.</summary>
/// <param name="Begun">New alerts, most severe first.</param>
/// <param name="Over">Alerts that have been resolved.</param>
/// <param name="Others">Number of other alerts that still need attention.</param>
internal sealed record News(ImmutableArray<Matter> Begun, ImmutableArray<ToldTrouble> Over, int Others);
