namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>A connection whose remote address is on this machine's own LAN, rather than routed or on a VPN.</summary>
/// <param name="Place">The hardware address of the LAN's router, which tells two LANs apart; 0 if unknown.</param>
/// <param name="IsRouter">Whether the address is the router's, which may be forwarding for anyone.</param>
public sealed record LanContact(ulong Place, bool IsRouter);
