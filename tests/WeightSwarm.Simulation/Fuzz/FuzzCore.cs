using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Fuzz;

/// <summary>Feeds mutated frames to a complete core, reconnecting whenever the peer is dropped.</summary>
internal sealed class FuzzCore(FuzzRecords records)
{
    private const int InputsPerCore = 5_000, InputsPerTick = 50;

    private SwarmCore? _core;
    private Instant _now = FuzzRecords.Now;
    private long _session;
    private int _peer, _inputs;

    /// <summary>Creates a sample frame of every kind.</summary>
    public List<byte[]> CreateFrames()
    {
        var envelopes = records.CreateEnvelopes();
        var push = new V1.Push();
        push.Envelopes.AddRange(envelopes.Select(e => ByteString.CopyFrom(e)));
        var id = ByteString.CopyFrom(new byte[Hash256.Size]);
        var index = new RecordReconciliationIndex();
        index.Add(new RecordIndexItem(1, Hash256.Compute([1])));
        V1.Frame[] frames =
        [
            CreateHello(), new() { Push = push }, new() { Push = new V1.Push { Envelopes = { push.Envelopes[1] } } },
            new() { IHave = new V1.IHave { Ids = { 1, 2, 3 } } }, new() { Graft = new V1.Graft { Ids = { 1, 2 } } },
            new() { Prune = new V1.Prune() }, new() { Ping = new V1.Ping { Nonce = 1 } },
            new() { Pong = new V1.Pong { Nonce = 1, UnixMs = 2 } },
            new() { Reconcile = new RecordSetReconciler(index).Start(1, new byte[16]) },
            new() { Want = new V1.Want { Ids = id } }, new() { ContentGet = new V1.ContentGet { Hash = id } },
            new() { ContentPart = new V1.ContentPart { Hash = id, Total = 5, Data = id } },
            new() { Neighbour = new V1.Neighbour { Active = true, Urgent = true } },
            new() { Challenge = new V1.Challenge { Nonce = id, Model = id, Leaves = 1 } },
            new() { Answer = new V1.Answer { Nonce = id } }, new() { Close = new V1.Close { Reason = "bye" } },
        ];
        return [.. frames.Select(f => f.ToByteArray())];
    }

    /// <summary>Parses a frame and passes it to the core. Returns false if it is malformed.</summary>
    public bool Read(byte[] bytes)
    {
        if (_inputs++ % InputsPerCore == 0) ResetCore();
        V1.Frame frame;
        try
        {
            frame = V1.Frame.Parser.ParseFrom(bytes);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return false;
        }
        if (!_core!.Peers.Any()) Connect();
        _core.Handle(new CoreInput.FrameArrived(new SessionId(_session), frame), _now);
        if (_inputs % InputsPerTick != 0) return true;
        _now = _now.Plus(500);
        _core.Handle(new CoreInput.Tick(), _now);
        return true;
    }

    private void ResetCore()
    {
        _core = new SwarmCore(
            new SwarmCoreDependencies(
                FuzzRecords.Network, new SimKey(78, 0), new AcceptAllVerifier(), new SimDisk(1L << 40), 1,
                new byte[32]),
            _now);
        foreach (var envelope in records.CreateEnvelopes().Take(2))
            _core.Handle(new CoreInput.RecordsRestored([envelope]), _now);
    }

    private void Connect()
    {
        _session++;
        var remote = new IPEndPoint(new IPAddress([10, 0, (byte)(_peer >> 8), (byte)_peer]), 7000);
        _core!.Handle(
            new CoreInput.SessionOpened(new SessionId(_session), new SimKey(79, ++_peer).Id, false, remote), _now);
        _core.Handle(new CoreInput.FrameArrived(new SessionId(_session), CreateHello()), _now);
        var link = new V1.Frame { Neighbour = new V1.Neighbour { Active = true } };
        _core.Handle(new CoreInput.FrameArrived(new SessionId(_session), link), _now);
    }

    private static V1.Frame CreateHello() => new()
    {
        Hello = new V1.Hello
        {
            NetworkId = ByteString.CopyFrom(FuzzRecords.Network.Hash.ToArray()),
            Protocol = 1,
            KeepsCommits = true,
            ObservedIp = ByteString.CopyFrom(10, 0, 1, 1),
        },
    };
}
