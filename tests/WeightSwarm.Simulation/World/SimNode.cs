using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// A simulated node: a real core and a driver that executes its outputs on the simulated disk, network and clock.
/// </summary>
internal sealed class SimNode
{
    private static readonly CoreInput.Tick _tickInput = new();
    private static readonly CoreInput.BroadcastDue _broadcastInput = new();

    private readonly SimWorld _world;
    private SimKey _key;
    private CoreDriver? _driver;
    private readonly WakeTimer _wake, _broadcast;
    private long _firstTickMs, _pausedSinceMs;

    public SimNode(SimWorld world, int number, long quotaBytes)
    {
        _world = world;
        Number = number;
        _key = new SimKey(world.Seed, number);
        Disk = new SimDisk(world.Registers, quotaBytes) { NowMs = () => world.NowMs };
        DiskRandom = new SplitMix64(SplitMix64.Mix(world.Seed ^ 0x6469_736b) + (ulong)number);
        Transfers = new Transfers(world, this);
        Reverifier = new Reverifier(world, this);
        _wake = new WakeTimer(2 * number, Tick);
        _broadcast = new WakeTimer(2 * number + 1, Broadcast);
    }

    public int Number { get; }
    public NodeId Id => _key.Id;
    public SimDisk Disk { get; }
    public Transfers Transfers { get; }
    public Reverifier Reverifier { get; }
    /// <summary>Random source for disk faults, separate so that they do not affect other random draws.</summary>
    public SplitMix64 DiskRandom { get; }
    public NodeFaults Faults { get; } = new();
    /// <summary>Incremented on every start and stop, so that events from an earlier run can be dropped.</summary>
    public int Incarnation { get; private set; }
    /// <summary>Time of the last start, on the node's own clock.</summary>
    public long StartedUnixMs { get; private set; }
    public bool Up => _driver is not null;
    /// <summary>The declared autonomous system, or 0 for none.</summary>
    public uint Asn { get; set; }
    /// <summary>The declared country, or empty for none.</summary>
    public string Country { get; set; } = "";
    /// <summary>How long the node tells others that it is usually away.</summary>
    public long UsualAbsenceMs { get; set; }
    /// <summary>Whether transfers are paused, as at the monthly cap. The node still gossips.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Whether the node serves nothing and proves nothing, without saying so.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Whether the node is running, and sends the data and the proofs that it is asked for.</summary>
    public bool Serves => Awake && !IsPaused && !IsSilent;
    public bool IsDraining { get; private set; }

    /// <summary>The owner's upload limit, or null for the full speed of the line.</summary>
    public long? UpBytesPerSecond { get; set; }
    /// <summary>Attacker logic that replaces the core, or null for an honest node.</summary>
    public IHostile? Hostile { get; set; }
    /// <summary>Whether a core or an attacker accepts connections.</summary>
    public bool IsListening => Up || Hostile is not null;
    /// <summary>Whether a core or an attacker processes input.</summary>
    public bool IsResponsive => Awake || Hostile is not null;
    public bool Awake => Up && !Asleep;
    /// <summary>False while the host is off and does not even refuse connections.</summary>
    public bool HostUp { get; private set; } = true;
    public SimClock Clock { get; } = new();
    /// <summary>Whether the host is suspended. It processes nothing until it wakes up.</summary>
    public bool Asleep { get; private set; }
    /// <summary>Addresses to try at the next start.</summary>
    public ImmutableArray<IPEndPoint> Bootstrap { get; set; } = [];
    public SwarmCore Core => _driver?.Core ?? throw new InvalidOperationException($"node {Number} is down");
    public Instant Now => Clock.GetInstant(_world.NowMs);

    /// <summary>Makes this node a clone of another, with its key and disk contents.</summary>
    public void CloneFrom(SimNode other)
    {
        _key = other._key;
        Disk.RestoreBackup([.. other.Disk.Records], other.Disk.LastSeq);
        foreach (var key in other.Disk.Intact.Keys) Disk.Intact.Add(key, other.Disk.Intact[key]);
    }

    public void Start()
    {
        HostUp = true;
        Incarnation++;
        Disk.Open();
        _world.Net.Reset(Number);
        Clock.Boot(_world.NowMs, 1_000 + _world.Random.NextBelow(1_000_000));
        StartedUnixMs = Now.UnixMs;
        _world.Log.Trace(_world.NowMs, Number, $"starts as {Id.ShortId}");
        var secret = new byte[32];
        _world.Random.Split().Fill(secret);
        var dependencies = new SwarmCoreDependencies(_world.Network, _key, _key, Disk, _world.Random.Next(), secret)
        {
            Known = _world.RecordCache,
            TrustsPeers = !_world.SerialiseFrames,
            SurplusTimers = Disk.SurplusTimers,
        };
        var core = new SwarmCore(dependencies, Now);
        _driver = _world.IdealGossip is null ? new CoreDriver(core) : new GossipFreeDriver(core);
        _firstTickMs = _world.NowMs + _world.Random.NextBelow(_world.TickMs);
        Handle(new CoreInput.SavedPeersLoaded(Disk.SavedPeers), EventKind.Start);
        Handle(
            new CoreInput.SavedAuditResultsLoaded([.. Disk.Audits]) { Holders = [.. Disk.Holders] }, EventKind.Start);
        Handle(new CoreInput.RecordsRestored([.. Disk.Records.Select(r => r.Bytes)]), EventKind.Start);
        UpdateDescription();
        Transfers.ReportCapacity();
        foreach (var held in Disk.Recorded.GroupBy(k => k.Model))
            Handle(new CoreInput.HeldSlicesReported(held.Key, SliceSet.Create(held.Select(k => k.Slice)),
                held.Any(k => Disk.Intact.Contains(k) && Disk.Intact[k] == 0)), EventKind.Start);
        foreach (var model in Disk.Suspect.Select(k => k.Model).Except(Disk.Recorded.Select(k => k.Model)).ToList())
            Handle(new CoreInput.HeldSlicesReported(model, SliceSet.Empty, InPlace: false), EventKind.Start);
        if (!Disk.Mounted) ReportUnavailable(Disk.Recorded);
        Handle(new CoreInput.StartupLoadCompleted(), EventKind.Start);
        Reverifier.Start();
        _world.IdealGossip?.OnStarted(this);
        if (Bootstrap.Length > 0) Handle(new CoreInput.BootstrapRequested(Bootstrap), EventKind.Start);
    }

    /// <summary>Cuts the power, losing unflushed writes and those the disk lied about.</summary>
    public void LosePower()
    {
        Disk.LosePower(DiskRandom);
        Faults.HasOldRecords |= Disk.Lies;
        Stop(hostToo: true, DiskRandom);
    }

    /// <summary>Deletes the database of a stopped node.</summary>
    public void LoseStore()
    {
        Disk.LoseStore();
        Faults.HasOldRecords = true;
    }

    /// <summary>Stops the process, and optionally shuts down the host cleanly.</summary>
    /// <param name="hostToo">Whether the host stops responding too.</param>
    /// <param name="torn">Random source for how much unflushed data survives; null keeps all of it.</param>
    public void Stop(bool hostToo, SplitMix64? torn = null)
    {
        _world.Log.Add(_world.NowMs, Number, EventKind.Stop);
        _world.Log.Trace(_world.NowMs, Number, torn is not null ? "loses power" : hostToo ? "goes down" : "is killed");
        Incarnation++;
        _driver = null;
        _world.IdealGossip?.OnStopped(this);
        CancelTimers();
        if (Asleep) Clock.WakeUp(_world.NowMs, countsSleep: true);
        Asleep = false;
        HostUp = !hostToo;
        Transfers.DropAll(torn);
        _world.Net.CloseAll(Number, warned: !hostToo);
    }

    /// <summary>
    /// Makes the donation's volume unavailable. To the daemon, a missing, empty or read-only volume is the same: its
    /// marker file is missing or not writable.
    /// </summary>
    public void Unmount()
    {
        Disk.Mounted = false;
        Transfers.FailAll();
        ReportUnavailable(Disk.Recorded);
        Transfers.ReportCapacity();
    }

    /// <summary>Makes the volume available again, with its data intact.</summary>
    public void Mount()
    {
        Disk.Mounted = true;
        ReportUnavailable([], Disk.Recorded);
        Transfers.ReportCapacity();
    }

    private void ReportUnavailable(
        IEnumerable<(Hash256 Model, int Slice)> away, IEnumerable<(Hash256 Model, int Slice)>? back = null)
    {
        var gone = away.Where(k => !Disk.IsAvailable(k)).GroupBy(k => k.Model)
            .ToDictionary(g => g.Key, g => SliceSet.Create(g.Select(k => k.Slice)));
        foreach (var model in gone.Keys.Concat((back ?? []).Select(k => k.Model)).Distinct().Order())
            Handle(new CoreInput.UnavailableSlicesChanged(model, gone.GetValueOrDefault(model) ?? SliceSet.Empty),
                EventKind.Fault);
    }

    /// <summary>Sends the release demand that the daemon sends on behalf of an owner or a volume.</summary>
    public void DemandRelease(ReleaseReason reason, long bytes, long? deadlineUnixMs = null)
    {
        var held = Disk.Recorded.Where(k => Disk.Intact.Contains(k) && Disk.Intact[k] > 0).GroupBy(k => k.Model)
            .ToImmutableSortedDictionary(g => g.Key, g => SliceSet.Create(g.Select(k => k.Slice)));
        Handle(new CoreInput.FreeUpSpaceRequestsChanged(bytes <= 0 || held.IsEmpty ? []
            : [new FreeUpSpaceRequest("donation", reason, bytes, deadlineUnixMs, held)]), EventKind.Start);
    }

    /// <summary>Pauses the node as of a time on its own clock, or resumes it if that is 0.</summary>
    public void SetPaused(long sinceUnixMs) => SetPaused(sinceUnixMs > 0, sinceUnixMs);

    /// <summary>Pauses the node as version 0.8 does, which only stops offering space and relaying.</summary>
    public void PauseUnannounced() => SetPaused(isPaused: true, announcedUnixMs: 0);

    private void SetPaused(bool isPaused, long announcedUnixMs)
    {
        (IsPaused, _pausedSinceMs) = (isPaused, announcedUnixMs);
        if (!Awake) return;
        UpdateDescription(IsDraining);
        Transfers.ReportCapacity();
    }

    public void UpdateDescription(bool draining = false)
    {
        IsDraining = draining;
        var port = _world.Net.Topology.BehindNat[Number] ? 0 : 7000;
        var address = _world.Net.GetAddress(Number).Address;
        Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo(
            [(address, port, 7001)], "", "", draining, "sim", Now.UnixMs)
        {
            Asn = Asn,
            Country = Country,
            UsesRelays = _world.Net.HasRelays,
            OffersRelay = _world.Net.HasRelays && port > 0 && !IsPaused,
            UsualAbsenceMs = UsualAbsenceMs,
            PausedSinceMs = _pausedSinceMs,
        }), EventKind.Start);
    }

    public void Receive(SessionId session, Frame frame, int size)
    {
        Hostile?.OnFrame(session, frame);
        if (_driver is null) return;
        _world.Log.Add(_world.NowMs, Number, EventKind.Frame,
            session.Value << 24 | (long)frame.KindCase << 18 | (uint)size & 0x3FFFF);
        Execute(_driver.Handle(new CoreInput.FrameArrived(session, frame), Now));
        ScheduleTick();
    }

    /// <summary>Delivers a record from <see cref="IdealGossip"/>, if this node is running.</summary>
    public void Receive(Record record)
    {
        if (_driver is not GossipFreeDriver driver) return;
        foreach (var output in driver.Receive(record, Now))
            if (output is CoreOutput.SaveRecordRequest save) Persist(save.Record);
            else Execute(output);
        ScheduleTick();
    }

    /// <summary>Lets <see cref="IdealGossip"/> tell a running core what its gossip would have found out.</summary>
    public void Amend(Action<SwarmComponents> change)
    {
        if (_driver is not GossipFreeDriver driver) return;
        change(driver.Parts);
        driver.RequestTick();
        ScheduleTick();
    }

    public void Handle(CoreInput input, EventKind kind)
    {
        Hostile?.OnConnectionEvent(input);
        if (_driver is null) return;
        _world.Log.Add(_world.NowMs, Number, kind);
        Execute(_driver.Handle(input, Now));
        ScheduleTick();
    }

    /// <summary>
    /// Suspends the host for the given time. Frames in transit are buffered or retransmitted until it wakes up. See
    /// <see cref="SimClock"/> for the effect on its clocks.
    /// </summary>
    public void Sleep(long forMs, bool countsSleep)
    {
        _world.Log.Trace(_world.NowMs, Number, $"sleeps for {forMs / 1000} s");
        var incarnation = Incarnation;
        Asleep = true;
        Clock.Sleep(_world.NowMs);
        CancelTimers();
        _world.In(forMs, () =>
        {
            if (Incarnation != incarnation) return;
            Clock.WakeUp(_world.NowMs, countsSleep);
            Asleep = false;
            _world.Log.Trace(_world.NowMs, Number, "wakes up");
            if (countsSleep && new CoreInput.EventLoopLagged(forMs) is { IsSleep: true } lag)
                Handle(lag, EventKind.Start);
            _world.Net.DeliverWaiting();
            ScheduleTick();
        });
    }

    private void Tick()
    {
        if (_driver is null || Asleep) return;
        if (!_world.AlwaysTick && !_driver.IsDue(Now))
        {
            ScheduleTick();
            return;
        }
        var (plan, started) = (Core.Plan, Stopwatch.GetTimestamp());
        var outputs = _driver.Handle(_tickInput, Now);
        _world.Metrics.OnTick(ReferenceEquals(plan, Core.Plan) ? null : Stopwatch.GetElapsedTime(started));
        Execute(outputs);
        if (_driver is null) return;
        Oracle.AfterTick(this);
        if (!ReferenceEquals(plan, Core.Plan)) new IdleSourceOracle(_world, this).Check();
        ScheduleTick();
    }

    private void Broadcast()
    {
        if (_driver is null || Asleep) return;
        Execute(_driver.Handle(_broadcastInput, Now));
        ScheduleTick();
    }

    private void CancelTimers()
    {
        _wake.Cancel();
        _broadcast.Cancel();
    }

    /// <summary>
    /// Schedules the next tick that the core needs, on a grid of <see cref="SimWorld.TickMs"/>. Ticking at every grid
    /// point instead must give the same result.
    /// </summary>
    private void ScheduleTick()
    {
        if (_driver is null || Asleep) return;
        var broadcast = Core.NextBroadcastMs;
        if (broadcast != long.MaxValue)
            _broadcast.ScheduleAt(_world, Math.Max(_world.NowMs + 1, Clock.ToTrueMs(broadcast)));
        var wanted = _world.AlwaysTick ? 0 : _driver.NextWakeMs;
        if (wanted == long.MaxValue) return;
        var earliest = Math.Max(_world.NowMs + 1, Clock.ToTrueMs(wanted));
        var ticks = Math.Max(0, earliest - _firstTickMs + _world.TickMs - 1) / _world.TickMs;
        _wake.ScheduleAt(_world, _firstTickMs + ticks * _world.TickMs);
    }

    /// <summary>A reschedulable timer. An alarm superseded by an earlier one is ignored when it fires.</summary>
    /// <param name="rank">Orders simultaneous ticks by node, each node's broadcast tick after its main tick.</param>
    /// <param name="callback">Called when the timer fires.</param>
    private sealed class WakeTimer(int rank, Action callback)
    {
        private readonly Queue<Alarm> _spare = new();
        private long _atMs = long.MaxValue;

        private int Rank => rank;

        public void ScheduleAt(SimWorld world, long atMs)
        {
            if (atMs >= _atMs) return;
            _atMs = atMs;
            if (!_spare.TryDequeue(out var alarm)) alarm = new Alarm(this);
            world.At(atMs, alarm);
        }

        public void Cancel() => _atMs = long.MaxValue;

        private void Fire(Alarm alarm)
        {
            var isCurrent = alarm.AtMs == _atMs;
            _spare.Enqueue(alarm);
            if (!isCurrent) return;
            _atMs = long.MaxValue;
            callback();
        }

        private sealed class Alarm(WakeTimer wake) : SimEvent
        {
            public override int Rank => wake.Rank;

            public override void Run() => wake.Fire(this);
        }
    }

    private void Execute(IReadOnlyList<CoreOutput> outputs)
    {
        for (var i = 0; i < outputs.Count; i++) Execute(outputs[i]);
    }

    private void Execute(CoreOutput output)
    {
        switch (output)
        {
            case CoreOutput.SendFrameRequest send: _world.Net.Send(Number, send.Session, send.Frame); break;
            case CoreOutput.DialPeerRequest dial: _world.Net.Dial(Number, dial.Address, dial.Peer); break;
            case CoreOutput.DialBackRequest dialBack: _world.Net.DialBack(Number, dialBack); break;
            case CoreOutput.CloseSessionRequest close:
                _world.Log.Trace(_world.NowMs, Number, $"closes stream {close.Session.Value}: {close.Reason}");
                _world.Metrics.OnClosed(close.Reason);
                _world.Net.Close(Number, close.Session, close.Reason);
                break;
            case CoreOutput.SaveRecordRequest persist:
                Persist(persist.Record);
                _world.IdealGossip?.Broadcast(this, persist.Record);
                break;
            case CoreOutput.DeleteRecordRequest forget: Forget(forget.Record); break;
            case CoreOutput.StartFetchRequest start: Transfers.Start(start.Model, start.Slice); break;
            case CoreOutput.StopFetchRequest stop: Transfers.Stop(stop.Model, stop.Slice); break;
            case CoreOutput.PossessionChallengeRequest request: _world.Releases.Challenge(this, request); break;
            case CoreOutput.StartFullProofRequest request: _world.Releases.ProveEveryPiece(this, request); break;
            case CoreOutput.AuditChallengeRequest request: _world.Audits.Challenge(this, request); break;
            case CoreOutput.DownloadProofChallengeRequest request: _world.Progress.Challenge(this, request); break;
            case CoreOutput.SaveAuditHistoryRequest kept: Disk.Save(kept); break;
            case CoreOutput.SaveHolderHistoryRequest kept: Disk.Save(kept); break;
            case CoreOutput.SaveSurplusTimersRequest save: Disk.SurplusTimers[save.Model] = save.SinceMs; break;
            case CoreOutput.TrashSliceRequest release: _world.Releases.Release(this, release); break;
            case CoreOutput.AnchorPeersChanged anchors: Disk.Save(anchors.Anchors); break;
            case CoreOutput.SavePeerAddressRequest reached: Disk.AddReached(reached.Peer); break;
            case CoreOutput.ContentFrameReceived: break;
        }
    }

    private void Persist(Record record)
    {
        Span<byte> id = stackalloc byte[32];
        record.Id.CopyTo(id);
        _world.Log.Add(_world.NowMs, Number, EventKind.Persist, id);
        if (_world.Log.IsTracing)
            _world.Log.Trace(_world.NowMs, Number, "stores " + TraceFormatter.Format(_world, record));
        _world.Oracle.OnAccepted(this, record);
        _world.Metrics.OnAccepted(this, record);
        Disk.Save(record);
        if (record.Kind == WeightSwarm.Core.Protocol.Records.RecordKind.Node && _world.IsOpen)
            Disk.AddKnown(record.Author, Now.UnixMs);
    }

    private void Forget(Record record)
    {
        Span<byte> id = stackalloc byte[32];
        record.Id.CopyTo(id);
        _world.Log.Add(_world.NowMs, Number, EventKind.Forget, id);
        if (_world.Log.IsTracing)
            _world.Log.Trace(_world.NowMs, Number, "deletes " + TraceFormatter.Format(_world, record));
        Disk.Forget(record);
    }
}
