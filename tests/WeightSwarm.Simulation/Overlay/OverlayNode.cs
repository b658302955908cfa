using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using Frame = WeightSwarm.V1.Frame;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// A node of an overlay run: the real gossip layer and record set, driven as by <see cref="SwarmCore"/> and its driver,
/// but without liveness, planning or disks.
/// </summary>
internal sealed class OverlayNode(OverlayWorld world, int number) : IMembershipQueries
{
    private readonly CoreOutbox _outbox = new();
    private GossipCoordinator? _gossip;
    private DeadlineTimer? _tick, _broadcast;
    private long _wakeMs, _firstTickMs;

    public int Number => number;
    public WideKey Key { get; } = new(world.Seed, number);
    public bool Up => _gossip is not null && !Dead;
    public bool Dead { get; private set; }
    public GossipRecordSet Records { get; } = new(world.Network, world.Founder, world.Known);
    /// <summary>The nodes that monitor this one. It keeps a stream to each.</summary>
    public IReadOnlyList<NodeId> Monitors { get; set; } = [];
    /// <summary>Its monitors and the nodes that it monitors.</summary>
    public HashSet<NodeId> MonitoringLinks { get; } = [];
    /// <summary>Number of protocol violations that it has recorded for its peers.</summary>
    public long Violations => _gossip?.Admission.Violations.Values.Sum() ?? 0;
    public IEnumerable<ConnectedPeerInfo> Peers => _gossip?.Peers ?? [];

    IReadOnlyList<NodeId> IMembershipQueries.OwnMonitors => Monitors;

    bool IMembershipQueries.IsMember(NodeId node) => true;

    bool IMembershipQueries.IsAdmitted(NodeId node) => true;

    bool IMembershipQueries.IsOnProbation(NodeId node) => false;

    bool IMembershipQueries.HasMonitoringLink(NodeId peer) => MonitoringLinks.Contains(peer);

    /// <summary>Starts the node with its current records and the addresses of some members.</summary>
    public void Start(IEnumerable<Record> members, IEnumerable<IPEndPoint> invited)
    {
        var random = new SplitMix64(SplitMix64.Mix(world.Seed ^ (ulong)number << 20));
        var secret = new byte[32];
        random.Fill(secret);
        _firstTickMs = world.NowMs + random.NextBelow(world.Timings.TickMs);
        (_tick, _broadcast) = (new DeadlineTimer(2 * number, Tick), new DeadlineTimer(2 * number + 1, Broadcast));
        _gossip = new GossipCoordinator(new GossipServices(Key.Id, Records, _outbox, random, secret, this,
            new LivenessState(Key.Id, startedMs: 0), new ClockMonitor(), new PeerSilenceTimeout()))
        { Handshake = { GossipPort = 7000 } };
        foreach (var member in members) _gossip.Addresses.Learn(member, null, world.Now);
        foreach (var address in invited) _gossip.Addresses.AddInvited(address, world.Now);
        FlushAndReschedule(wakes: true);
    }

    public void Crash()
    {
        Dead = true;
        _tick?.Cancel();
        _broadcast?.Cancel();
    }

    /// <summary>Publishes one of the node's own records.</summary>
    public void Publish(Record record)
    {
        Records.Offer(record, world.Now);
        _gossip!.Publish(record, world.Now);
        FlushAndReschedule(wakes: false);
    }

    public void OnOpened(SessionId session, OverlayNode peer, bool outbound, IPEndPoint remote)
    {
        _gossip!.OnOpened(new CoreInput.SessionOpened(session, peer.Key.Id, outbound, remote), world.Now);
        FlushAndReschedule(wakes: true);
    }

    public void OnClosed(SessionId session)
    {
        if (!Up) return;
        _gossip!.OnClosed(session);
        FlushAndReschedule(wakes: true);
    }

    public void OnDialFailed(IPEndPoint address)
    {
        _gossip!.Addresses.OnDialFailed(address, world.Now);
        FlushAndReschedule(wakes: true);
    }

    public void OnFrame(SessionId session, Frame frame)
    {
        var streams = _gossip!.SessionCount;
        foreach (var (record, source) in _gossip.OnFrame(session, frame, world.Now))
        {
            if (record.Kind == RecordKind.Node) _gossip.Addresses.Learn(record, source, world.Now);
            world.OnAccepted(this, record);
        }
        FlushAndReschedule(wakes: _gossip.SessionCount != streams || frame.KindCase
            is Frame.KindOneofCase.Hello or Frame.KindOneofCase.Neighbour or Frame.KindOneofCase.Close
            or Frame.KindOneofCase.Push);
    }

    private void Tick()
    {
        if (!Up) return;
        Records.Expire(world.Now);
        _gossip!.Tick(world.Now);
        _wakeMs = Math.Max(_gossip.GetNextDueMs(world.Now), world.Now.MonotonicMs + 1);
        FlushAndReschedule(wakes: false);
    }

    private void Broadcast()
    {
        if (!Up) return;
        _gossip!.UpdateBroadcast(world.Now);
        FlushAndReschedule(wakes: false);
    }

    private void FlushAndReschedule(bool wakes)
    {
        if (wakes) _wakeMs = world.Now.MonotonicMs;
        foreach (var output in _outbox.Drain()) Execute(output);
        if (_gossip!.NextBroadcastMs is var broadcastMs && broadcastMs != long.MaxValue)
            _broadcast!.ScheduleAt(world, OverlayWorld.ToWorldMs(broadcastMs));
        if (_wakeMs == long.MaxValue) return;
        var earliest = Math.Max(world.NowMs + 1, OverlayWorld.ToWorldMs(_wakeMs));
        var ticks = Math.Max(0, earliest - _firstTickMs + world.Timings.TickMs - 1) / world.Timings.TickMs;
        _tick!.ScheduleAt(world, _firstTickMs + ticks * world.Timings.TickMs);
    }

    private void Execute(CoreOutput output)
    {
        switch (output)
        {
            case CoreOutput.SendFrameRequest send: world.Net.Send(number, send.Session, send.Frame); break;
            case CoreOutput.DialPeerRequest dial: world.Net.Dial(number, dial.Address); break;
            case CoreOutput.CloseSessionRequest close: world.Net.Close(number, close.Session); break;
            case CoreOutput.DialBackRequest dialBack:
                world.In(300, () =>
                {
                    if (!Up) return;
                    _gossip!.Reachability.OnDialBackEnded(
                        new CoreInput.DialBackEnded(dialBack.Session, Succeeded: true));
                    FlushAndReschedule(wakes: false);
                });
                break;
            case CoreOutput.BanPeerRequest ban:
                throw new ScenarioFailedException($"node {number} bans an honest peer: {ban.Details.Reason}");
        }
    }

    /// <summary>A timer that keeps only its earliest deadline; superseded alarms do nothing.</summary>
    private sealed class DeadlineTimer(int rank, Action callback)
    {
        private long _atMs = long.MaxValue;

        public void ScheduleAt(OverlayWorld world, long atMs)
        {
            atMs = Math.Max(atMs, world.NowMs + 1);
            if (atMs >= _atMs) return;
            _atMs = atMs;
            world.At(atMs, new Alarm(this, rank, atMs));
        }

        public void Cancel() => _atMs = long.MaxValue;

        private sealed class Alarm(DeadlineTimer timer, int rank, long atMs) : SimEvent
        {
            public override int Rank => rank;

            public override void Run()
            {
                if (timer._atMs != atMs) return;
                timer._atMs = long.MaxValue;
                timer.Fire();
            }
        }

        private void Fire() => callback();
    }
}
