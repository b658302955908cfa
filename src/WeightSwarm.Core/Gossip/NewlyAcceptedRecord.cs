using System.Net;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>A newly accepted record and the address of the peer that delivered it.</summary>
internal readonly record struct NewlyAcceptedRecord(Record Record, IPAddress Source);
