using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>One ban.</summary>
/// <param name="Peer">Who.</param>
/// <param name="Remote">From where it was connected.</param>
/// <param name="UntilMs">Monotonic.</param>
/// <param name="Times">How many times it was banned, this one included.</param>
/// <param name="Reason">For people.</param>
public sealed record Ban(NodeId Peer, IPAddress Remote, long UntilMs, int Times, string Reason);
