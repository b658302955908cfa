using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>All nodes, their network and their shared virtual time. A run is fully determined by its seed.</summary>
internal sealed class SimWorld : IDisposable
{
    /// <summary>Wall clock time at the start: 2027-01-15 08:00 UTC.</summary>
    public const long EpochUnixMs = 1_800_000_000_000;

    private readonly Schedule _schedule = new();
    private readonly SortedDictionary<Hash256, CatalogueEntry> _entries = [];
    private readonly Dictionary<NodeId, SimNode> _byId;
    private ulong _lastSeq;

    public SimWorld(ulong seed, int nodes, ReplicationPolicy policy, TextWriter? trace)
    {
        Seed = seed;
        Policy = policy;
        Random = new SplitMix64(seed);
        Log = new EventLog(trace);
        Founder = new SimKey(seed, -1);
        Network = new NetworkId(Founder.Id.Hash);
        TickMs = policy.Timings.TickMs;
        Nodes = new SimNode[nodes];
        for (var i = 0; i < nodes; i++) Nodes[i] = new SimNode(this, i, 0);
        _byId = Nodes.ToDictionary(n => n.Id);
        Net = new Net(this, Random.Split());
        Oracle = new Oracle(this);
        Metrics = new Metrics(this);
        Repairs = new Repairs(this);
        Releases = new Releases(this);
        Audits = new Audits(this);
        Progress = new ProgressChallenges(this);
    }

    public ulong Seed { get; }
    /// <summary>The network's founder key.</summary>
    public SimKey Founder { get; }
    public ReplicationPolicy Policy { get; }
    public TimingProfile Timings => Policy.Timings;
    /// <summary>Whether anyone may join. Nodes then remember their peers across restarts.</summary>
    public bool IsOpen => Policy.Domains == FailureDomainRule.Subnet;
    public SplitMix64 Random { get; }
    public NetworkId Network { get; }
    public SimNode[] Nodes { get; }
    public Net Net { get; }
    public EventLog Log { get; }
    public Oracle Oracle { get; }
    public Metrics Metrics { get; }
    public Repairs Repairs { get; }
    public Releases Releases { get; }
    public Audits Audits { get; }
    public ProgressChallenges Progress { get; }
    public long NowMs => _schedule.NowMs;
    /// <summary>Piece size of every model.</summary>
    public int PieceBytes { get; init; } = 1 << 20;
    /// <summary>Interval between core ticks.</summary>
    public long TickMs { get; init; }
    /// <summary>Time at which the run stops, even if the scenario has not finished.</summary>
    public long EndMs { get; set; } = long.MaxValue;
    /// <summary>Whether cores are ticked at every interval, not only when they have work due.</summary>
    public bool AlwaysTick { get; set; }
    /// <summary>Whether frames are serialised and parsed, as on a real network, instead of passed as objects.</summary>
    public bool SerialiseFrames { get; set; }
    /// <summary>The substitute for gossip; null if the nodes really gossip. Set it before any node starts.</summary>
    public IdealGossip? IdealGossip { get; set; }

    /// <summary>Called whenever a core starts a fetch.</summary>
    public Action<SimNode, Hash256, int>? FetchStarted { get; set; }
    /// <summary>Called whenever a node receives bytes of a model's slice.</summary>
    public Action<SimNode, Hash256, int, long>? Transferred { get; set; }
    /// <summary>Whether a cancelled fetch leaves its data for the next, as in a daemon that has space.</summary>
    public bool KeepsCancelledData { get; init; }
    public KnownRecords RecordCache { get; } = new();
    public Registers Registers { get; } = new();
    /// <summary>Time step of bulk transfers.</summary>
    public long FetchStepMs { get; init; } = 200;
    /// <summary>Time without progress after which a fetch fails.</summary>
    public long FetchTimeoutMs { get; init; } = 5_000;
    public long DownBytesPerSecond { get; init; } = 100_000_000;
    public long UpBytesPerSecond { get; init; } = 50_000_000;
    /// <summary>The rate at which the origin sends to each node.</summary>
    public long OriginBytesPerSecond { get; set; }
    /// <summary>Read speed during verification.</summary>
    public long ReadBytesPerSecond { get; init; } = 150_000_000;
    /// <summary>Delay from planning a fetch until it starts and reserves its space.</summary>
    public long OpenMs { get; set; }
    /// <summary>Time to flush a slice.</summary>
    public long FlushMs { get; init; }
    /// <summary>Number of node starts and stops so far.</summary>
    public long StartsAndStops { get; private set; }
    /// <summary>The running nodes.</summary>
    public IEnumerable<SimNode> Live => Nodes.Where(n => n.Up);
    /// <summary>Returns the number of a random running node.</summary>
    public int PickLiveNode() => Live.ElementAt((int)Random.NextBelow(Live.Count())).Number;

    public IReadOnlyCollection<CatalogueEntry> Entries => _entries.Values;

    public SimNode GetNode(NodeId id) => _byId[id];

    /// <summary>Returns a node, or null for an identity that an attacker has made up.</summary>
    public SimNode? FindNode(NodeId id) => _byId.GetValueOrDefault(id);

    public bool IsCatalogued(Hash256 model) => _entries.ContainsKey(model);

    public CatalogueEntry GetEntry(Hash256 model) => _entries[model];

    public void In(long ms, Action action) => _schedule.In(ms, action);

    public void At(long ms, SimEvent due) => _schedule.At(ms, due);

    /// <summary>Advances virtual time.</summary>
    /// <exception cref="RunOverException"><see cref="EndMs"/> is reached first.</exception>
    public void RunFor(long ms)
    {
        var until = NowMs + ms;
        while (_schedule.Step(Math.Min(until, EndMs)))
        {
        }
        if (until > EndMs) throw new RunOverException();
    }

    /// <summary>Runs until the condition holds, polling at the given interval. Returns the elapsed ms.</summary>
    /// <exception cref="ScenarioFailedException">The condition does not hold in time.</exception>
    public long RunUntil(
        string description, long withinMs, long intervalMs, Func<bool> condition, Func<string>? describeState = null)
    {
        var start = NowMs;
        while (!condition())
        {
            if (NowMs - start >= withinMs)
                throw new ScenarioFailedException(
                    $"{description}: not within {withinMs / 1000} " +
                    $"s{(describeState is null ? "" : "; " + describeState())}");
            RunFor(intervalMs);
        }
        Log.Trace(NowMs, -1, $"{description}: after {NowMs - start} ms");
        return NowMs - start;
    }

    /// <summary>Starts a node with the given nodes as bootstrap peers.</summary>
    public void Start(int node, params int[] bootstrap)
    {
        StartsAndStops++;
        Nodes[node].Bootstrap = [.. bootstrap.Select(Net.GetAddress)];
        Nodes[node].Start();
        Repairs.Update(Nodes[node]);
    }

    /// <summary>Stops a node's process, and optionally its host.</summary>
    public void Stop(int node, bool hostToo)
    {
        StartsAndStops++;
        Nodes[node].Stop(hostToo);
        Repairs.Update(Nodes[node]);
    }

    public void CutPower(int node)
    {
        StartsAndStops++;
        Nodes[node].LosePower();
        Repairs.Update(Nodes[node]);
    }

    /// <summary>Publishes the founder's charter at a node.</summary>
    public void PublishCharter(int at, params Curator[] curators) => Publish(
        at, Founder, RecordKind.Charter, [],
        RecordBodyCodec.MapCharter(new Charter("simulation", [.. curators], Policy)));

    /// <summary>Publishes a charter that names the founder's node, which is thereby approved.</summary>
    public void PublishCharter(int at, NodeId founderNode) => Publish(
        at, Founder, RecordKind.Charter, [],
        RecordBodyCodec.MapCharter(new Charter("simulation", [], Policy) { FounderNode = founderNode }));

    /// <summary>Catalogues a model with the founder's key, at a node that holds it in place.</summary>
    public CatalogueEntry AddModel(int at, int number, int slices, long sliceBytes, int copies = 0) =>
        AddModel(at, Founder, number, slices, sliceBytes, copies);

    /// <summary>Catalogues a model with the given key, at a node that holds it in place.</summary>
    public CatalogueEntry AddModel(int at, SimKey key, int number, int slices, long sliceBytes, int copies = 0)
    {
        var entry = CreateEntry(number, slices, sliceBytes, copies);
        PublishEntry(at, key, entry);
        HoldInPlace(at, entry);
        return entry;
    }

    /// <summary>Makes a node hold some slices of a model in place; by default all.</summary>
    public void HoldInPlace(int at, CatalogueEntry entry, SliceSet? slices = null)
    {
        slices ??= SliceSet.All(entry.Slices);
        foreach (var slice in slices.Slices)
        {
            Nodes[at].Disk.Intact.Add((entry.ModelId, slice), 0);
            Nodes[at].Disk.MarkVerified((entry.ModelId, slice), Nodes[at].Now.UnixMs);
        }
        Nodes[at].Handle(new CoreInput.HeldSlicesReported(entry.ModelId, slices, InPlace: true), EventKind.Verified);
    }

    /// <summary>Publishes or updates a model's entry with the given key.</summary>
    public void PublishEntry(int at, SimKey key, CatalogueEntry entry)
    {
        _entries[entry.ModelId] = entry;
        Publish(at, key, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry));
    }

    /// <summary>Changes the replica target in the founder's entry.</summary>
    public void ChangeCopies(int at, Hash256 model, int copies) =>
        PublishEntry(at, Founder, _entries[model] with { Copies = copies });

    public void Dispose() => Log.Dispose();

    private void Publish(int at, SimKey key, RecordKind kind, byte[] subject, Google.Protobuf.IMessage body)
    {
        var now = Nodes[at].Now;
        _lastSeq = Math.Max(_lastSeq + 1, (ulong)now.UnixMs);
        var record = RecordEnvelopeCodec.Write(
            key, Network, kind, subject, body, _lastSeq, now.UnixMs, GossipRecordSet.CatalogueTtlMs);
        Nodes[at].Handle(new CoreInput.RecordPublishRequested(record), EventKind.Publish);
    }

    /// <summary>Creates the entry of a model without publishing it.</summary>
    public CatalogueEntry CreateEntry(int number, int slices, long sliceBytes, int copies)
    {
        var name = System.Text.Encoding.UTF8.GetBytes($"model {number} of seed {Seed}");
        var piecesPerSlice = (int)(sliceBytes / PieceBytes);
        return new CatalogueEntry
        {
            ModelId = Hash256.Compute(name),
            Model = $"sim/model-{number}",
            Revision = "1",
            InfoHashV1 = [.. Hash256.Compute(name).ToArray()[..20]],
            ManifestHash = Hash256.Compute(name),
            MetainfoHash = Hash256.Compute(name),
            MetainfoBytes = 1000,
            PieceLength = PieceBytes,
            Pieces = slices * piecesPerSlice,
            PiecesPerSlice = piecesPerSlice,
            Bytes = slices * sliceBytes,
            Files = 1,
            Licence = "MIT",
            Copies = copies,
            SliceLeaves = [.. Enumerable.Repeat((int)(sliceBytes >> 14), slices)],
        };
    }
}
