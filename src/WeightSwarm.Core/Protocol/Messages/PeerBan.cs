using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>A ban of a peer.</summary>
/// <param name="Peer">The banned peer.</param>
/// <param name="Remote">The address from which it connected.</param>
/// <param name="UntilMs">End of the ban, on the monotonic clock.</param>
/// <param name="Times">Number of times the peer has been banned, including this one.</param>
/// <param name="Reason">Human-readable reason.</param>
public sealed record PeerBan(NodeId Peer, IPAddress Remote, long UntilMs, int Times, string Reason);
