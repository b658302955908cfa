using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// What a peer did that no honest one does. Whoever notices it returns it; <see cref="GossipState"/> alone decides what
/// follows for the stream.
/// </summary>
/// <param name="Offence">Which kind.</param>
/// <param name="What">What it was, for people.</param>
internal readonly record struct Complaint(Offence Offence, string What)
{
    /// <summary>The complaint about a list that is too long, to be made before it is read; else null.</summary>
    public static Complaint? AboutLength(string what, int length, int max) => length <= max ? null
        : new Complaint(Offence.Oversized, $"a {what} of {length} is over the limit of {max}");
}
