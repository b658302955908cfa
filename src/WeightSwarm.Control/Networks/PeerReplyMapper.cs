using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

internal static class PeerReplyMapper
{
    public static PeersReply Map(SwarmCore core, Instant now)
    {
        var reply = new PeersReply();
        var sessions = core.Peers.GroupBy(p => p.Peer).ToDictionary(g => g.Key, g => g.First());
        var view = core.GetReachability(now)?.View;
        var conditions = view is null ? null : new HolderConditions(view, now);
        foreach (var (id, record) in core.Nodes)
            if (id != core.Self)
                reply.Peers.Add(Map(
                    core, id, record, sessions.GetValueOrDefault(id),
                    view?.Nodes.GetValueOrDefault(id)?.GetAbsentMs(now) ?? 0,
                    MemberHandler.FormatStanding(view, conditions, core.Roster, id, isMember: true)));
        reply.Bans.AddRange(core.Bans.Select(ban => new BanInfo
        {
            NodeId = ban.Peer.ToString(),
            Address = ban.Remote.ToString(),
            SecondsLeft = (uint)(Math.Max(0, ban.UntilMs - now.MonotonicMs) / 1000 + 1),
            Times = (uint)ban.Times,
            Reason = ban.Reason,
        }));
        return reply;
    }

    private static PeerInfo Map(
        SwarmCore core, NodeId id, V1.Node record, ConnectedPeerInfo? session, long absentMs, string standing)
    {
        return new PeerInfo
        {
            NodeId = id.ToString(),
            NodeName = record.Name,
            Address = GetAddress(core, id, session),
            Connected = session is not null,
            Relayed = session is { IsRelayed: true },
            Neighbour = session is { Active: true },
            Liveness = ClassifyLiveness(core, absentMs),
            AbsentS = (ulong)(absentMs / 1000),
            DonatedBytes = record.DonatedBytes,
            FreeBytes = record.FreeBytes,
            Version = record.Version,
            SlicesHeld =
                (uint)(core.View?.Models.Sum(m => m.Holders.Where(h => h.Node == id).Sum(h => h.Verified.Count)) ?? 0),
            RttMs = (uint)Math.Max(0, session?.RttMs ?? 0),
            Score = core.GetPeerScore(id),
            Operator = record.Operator,
            Site = record.Site,
            Asn = record.Asn,
            Country = record.Country,
            Standing = standing,
        };
    }

    private static string GetAddress(SwarmCore core, NodeId id, ConnectedPeerInfo? session)
    {
        var addresses = PeerAddressReader.GetGossipAddresses(core.Status, id);
        return session is { IsRelayed: false } ? session.Remote.ToString()
            : addresses.Count > 0 ? addresses[0].ToString() : "";
    }

    private static string ClassifyLiveness(SwarmCore core, long absentMs)
    {
        var timings = core.Charter?.Policy.Timings;
        if (absentMs == 0 || timings is null) return "online";
        if (absentMs <= timings.GraceMs) return "away";
        return absentMs <= timings.LostMs ? "missing" : "lost";
    }
}
