using System.Collections.Immutable;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>What is new to a receiver.</summary>
/// <param name="Begun">What is wrong, the gravest first.</param>
/// <param name="Over">What was, and is not any more.</param>
/// <param name="Others">How many other matters still need the owner.</param>
internal sealed record News(ImmutableArray<Matter> Begun, ImmutableArray<ToldTrouble> Over, int Others);
