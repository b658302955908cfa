using System.Net;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>A peer brought a record that this node did not have, and that the set of records accepted.</summary>
/// <param name="Record">The record.</param>
/// <param name="Source">The peer's address.</param>
internal readonly record struct NewRecord(Record Record, IPAddress Source);
