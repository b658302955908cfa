using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Node.Networking.Manifests;

public enum PeerCopy
{
    Good,
    FailedAudit,
    Unplugged,
    Draining,
    Releasing,
    Trashed,
    FirstSlice,
}

/// <summary>Builds a core whose online peers, numbered from 2, each advertise a whole model.</summary>
internal static class PeerHoldingsRig
{
    public static IPEndPoint GetTorrentAddress(int peer) => new(CoreRig.GetPeerAddress(peer).Address, 7001);

    public static SwarmCore CreateCore(CatalogueEntry entry, params PeerCopy[] copies) => CreateRig(entry, copies).Core;

    /// <summary>Builds a core that has reconciled its records with a peer, which has confirmed its clock.</summary>
    public static SwarmCore CreateCaughtUpCore(CatalogueEntry entry)
    {
        var rig = CreateRig(entry);
        var session = rig.OpenEstablished(2);
        rig.ReportClock(session, rig.Now.UnixMs);
        var opening = new RecordSetReconciler(new RecordReconciliationIndex()).Start(1, new byte[16]);
        rig.Frame(session, new V1.Frame { Reconcile = opening });
        rig.Ticks(2 * TimingProfile.Drill.ProbeMs);
        Assert.True(rig.Core.IsCaughtUp);
        return rig.Core;
    }

    public static CoreRig CreateRig(CatalogueEntry entry, params PeerCopy[] copies)
    {
        var rig = new CoreRig();
        var (model, all) = (entry.ModelId.ToArray(), ByteString.CopyFrom(SliceSet.All(entry.Slices).ToBitmap()));
        rig.Handle(new CoreInput.RecordPublishRequested(
            TestRecords.CreateSigned(TestRecords.Founder, RecordKind.Entry, model, RecordBodyCodec.MapEntry(entry))));
        foreach (var (copy, peer) in copies.Select((copy, index) => (copy, index + 2)))
        {
            var (key, ip) = (new SimKey(7, peer), ByteString.CopyFrom(10, 0, (byte)peer, 1));
            var node = new V1.Node
            {
                Draining = copy == PeerCopy.Draining,
                Endpoints = { new V1.Endpoint { Ip = ip, GossipPort = 7000, TorrentPort = 7001 } },
            };
            var holding = copy switch
            {
                PeerCopy.Unplugged => new V1.Holding { Verified = all, Away = all, AwaySinceMs = 1 },
                PeerCopy.Releasing => new V1.Holding { Verified = all, Releasing = all },
                PeerCopy.Trashed => new V1.Holding { Trash = all },
                PeerCopy.FirstSlice => new V1.Holding { Verified = ByteString.CopyFrom(1) },
                _ => new V1.Holding { Verified = all },
            };
            rig.Frame(rig.OpenLink(peer), CoreRig.Push(
                TestRecords.CreateSigned(key, RecordKind.Node, [], node, 30_000),
                TestRecords.CreateSigned(key, RecordKind.Holding, model, holding, 30_000)));
            if (copy == PeerCopy.FailedAudit)
                rig.Handle(new CoreInput.SavedAuditResultsLoaded(
                [
                    .. Enumerable.Range(0, entry.Slices).Select(slice => KeyValuePair.Create(
                        new ReplicaKey(key.Id, entry.ModelId, slice),
                        new ReplicaAuditHistory { FailedMs = rig.Now.UnixMs })),
                ]));
        }
        Assert.Equal(copies.Length, rig.Core.View!.Find(entry.ModelId)!.Holders.Length);
        return rig;
    }
}
