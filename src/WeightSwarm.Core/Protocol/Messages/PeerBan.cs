using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>
/// A ban of a peer. <c>UntilMs</c> is on the monotonic clock, and <c>Times</c> counts the peer's bans, including this
/// one.
/// </summary>
public sealed record PeerBan(NodeId Peer, IPAddress Remote, long UntilMs, int Times, string Reason);
