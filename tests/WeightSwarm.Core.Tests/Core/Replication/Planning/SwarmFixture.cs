using System.Buffers.Binary;
using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>
/// Fluent builder for swarm views: target copies, nodes, holdings and claims. Node numbers sort like node ids. Uses the
/// drill timing profile; the current time is <see cref="NowMs"/>.
/// </summary>
internal sealed class SwarmFixture
{
    public const long NowMs = 10_000_000;
    public const long Gigabyte = 1_000_000_000;

    private readonly SortedDictionary<NodeId, NodeView> _nodes = [];
    private readonly List<(int Model, ModelSlicesOnNode Holder)> _holders = [];
    private readonly List<(int Model, FetchClaim Claim)> _claims = [];
    private readonly List<CatalogueEntry> _entries = [];
    private ReplicationPolicy _policy = new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 << 20);

    public static Instant Now => new(NowMs, 1_800_000_000_000);

    public static NodeId Id(int number)
    {
        var bytes = new byte[Hash256.Size];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        bytes[^1] = 7;
        return new NodeId(new Hash256(bytes));
    }

    public static CatalogueEntry Model(int number, int slices, long sliceBytes = 64 << 20, int copies = 0) => new()
    {
        ModelId = Id(1_000_000 + number).Hash,
        Model = $"org/model-{number}",
        Revision = "main",
        InfoHashV1 = [.. new byte[20]],
        ManifestHash = default,
        MetainfoHash = default,
        MetainfoBytes = 1,
        PieceLength = 1 << 20,
        Pieces = (int)(slices * sliceBytes >> 20),
        PiecesPerSlice = (int)Math.Max(1, sliceBytes >> 20),
        Bytes = slices * sliceBytes,
        Files = 1,
        Licence = "MIT",
        Copies = copies,
        SliceLeaves = [.. Enumerable.Repeat((int)(sliceBytes >> 14), slices)],
    };

    public SwarmFixture WithCopies(
        int copies, FailureDomainRule domains = FailureDomainRule.Node, TimingProfile? timings = null)
    {
        _policy = _policy with { Copies = copies, Domains = domains, Timings = timings ?? TimingProfile.Drill };
        return this;
    }

    public SwarmFixture With(CatalogueEntry entry)
    {
        _entries.Add(entry);
        return this;
    }

    public SwarmFixture Node(
        int number, long absentMs = 0, long free = 100 * Gigabyte, string subnet = "", string site = "",
        string op = "", bool draining = false, bool closed = false)
    {
        _nodes[Id(number)] = new NodeView
        {
            Id = Id(number),
            DonatedBytes = 200 * Gigabyte,
            FreeBytes = free,
            Operator = op,
            Site = site,
            Subnets = subnet.Length == 0 ? [] : [subnet],
            Draining = draining,
            AcceptsNothingNew = closed,
            AbsentSinceMs = absentMs == 0 ? null : NowMs - absentMs,
        };
        return this;
    }

    /// <summary>Sets the location of an existing node.</summary>
    public SwarmFixture LocatedIn(int number, uint asn, string country = "")
    {
        _nodes[Id(number)] = _nodes[Id(number)] with { Asn = asn, Country = country };
        return this;
    }

    /// <summary>Marks an existing node as not seen at any public address.</summary>
    public SwarmFixture Unlocated(int number)
    {
        _nodes[Id(number)] = _nodes[Id(number)] with { IsUnlocated = true };
        return this;
    }

    /// <summary>Makes an existing node report that a donated folder is missing.</summary>
    public SwarmFixture MissesDisk(int number)
    {
        _nodes[Id(number)] = _nodes[Id(number)] with { IsDiskMissing = true };
        return this;
    }

    /// <summary>Sets how long existing nodes are usually away.</summary>
    public SwarmFixture UsuallyAway(long forMs, params int[] numbers)
    {
        foreach (var id in numbers.Select(Id)) _nodes[id] = _nodes[id] with { UsualAbsenceMs = forMs };
        return this;
    }

    /// <summary>Makes existing nodes undialable.</summary>
    public SwarmFixture BehindNat(bool usesRelays, params int[] numbers)
    {
        foreach (var id in numbers.Select(Id))
            _nodes[id] = _nodes[id] with { IsDialable = false, UsesRelays = usesRelays };
        return this;
    }

    /// <summary>Adds a dialable node that donates nothing.</summary>
    public SwarmFixture Server(int number, bool relays, long absentMs = 0)
    {
        Node(number, absentMs, free: 0);
        _nodes[Id(number)] = _nodes[Id(number)] with { DonatedBytes = 0, UsesRelays = true, IsRelay = relays };
        return this;
    }

    /// <summary>Adds a node with three minutes of probation left.</summary>
    public SwarmFixture OnProbation(int number, string subnet = "")
    {
        Node(number, subnet: subnet);
        _nodes[Id(number)] = _nodes[Id(number)] with { ProbationEndMs = NowMs + 180_000 };
        return this;
    }

    /// <summary>Sets the decline rules of an existing node.</summary>
    public SwarmFixture Declining(int number, params ModelDeclineRule[] rules)
    {
        _nodes[Id(number)] = _nodes[Id(number)] with { Declines = new ModelDeclineRuleSet([.. rules]) };
        return this;
    }

    public SwarmFixture Nodes(int first, int last, long free = 100 * Gigabyte)
    {
        for (var number = first; number <= last; number++) Node(number, free: free);
        return this;
    }

    public SwarmFixture Holds(int node, params int[] slices) => Holding(node, slices, []);

    public SwarmFixture Holding(int node, int[] slices, int[] releasing, int model = 0)
    {
        _holders.Add(
            (model, new ModelSlicesOnNode(Id(node), SliceSet.Create(slices), SliceSet.Create(releasing), false)));
        return this;
    }

    /// <summary>Adds a holding of the first model that its node is handing over without a deadline.</summary>
    public SwarmFixture HandsOver(int node, params int[] slices)
    {
        var all = SliceSet.Create(slices);
        _holders.Add((0, new ModelSlicesOnNode(Id(node), all, all, false) { Waits = true }));
        return this;
    }

    /// <summary>Adds a holding of the first model on a volume that has been unavailable for the given time.</summary>
    public SwarmFixture HoldsAway(int node, long awayMs, params int[] slices)
    {
        _holders.Add((0, new ModelSlicesOnNode(Id(node), SliceSet.Create(slices), SliceSet.Empty, false)
        {
            Unavailable = SliceSet.Create(slices),
            UnavailableSinceMs = Now.UnixMs - awayMs,
        }));
        return this;
    }

    public SwarmFixture Trashes(int node, params int[] slices)
    {
        _holders.Add(
            (0, new ModelSlicesOnNode(
                Id(node), SliceSet.Empty, SliceSet.Empty, false)
            { Trash = SliceSet.Create(slices) }));
        return this;
    }

    public SwarmFixture Claims(int node, int slice, ulong score = 1, int progress = 0, long quietMs = 0)
    {
        _claims.Add((0, new FetchClaim(Id(node), slice, score, progress, NowMs - quietMs)));
        return this;
    }

    public SwarmView SeenBy(int viewer) => new()
    {
        Version = 1,
        Self = Id(viewer),
        Policy = _policy,
        EpochSalt = Hash256.Compute("a salt"u8),
        Nodes = _nodes.ToImmutableSortedDictionary(),
        Models = [.. _entries.Select((entry, at) => new ModelView(
            entry,
            [.. _holders.Where(h => h.Model == at).Select(h => h.Holder).OrderBy(h => h.Node)],
            [.. _claims.Where(c => c.Model == at).Select(c => c.Claim).OrderBy(c => c.Slice).ThenBy(c => c.Node)]))],
    };

    /// <summary>Counts the replicas of a slice of the view's first model.</summary>
    public static SliceReplicaCount CountReplicas(SwarmView view, int slice) =>
        new SliceReplicaCounter(view, Now).Count(view.Models[0], slice);

    public static SliceReplicaCount ExplainReplicas(SwarmView view, int slice) =>
        new SliceReplicaCounter(view, Now).Explain(view.Models[0], slice);

    public static LocalPlannerInput CreateSituation(
        long freeBytes = 100 * Gigabyte, SliceSet? fetching = null, SliceSet? held = null) => new()
        {
            FreeBytes = freeBytes,
            Fetching = ForFirstModel(fetching),
            Held = ForFirstModel(held),
        };

    private static ImmutableSortedDictionary<Hash256, SliceSet> ForFirstModel(SliceSet? slices)
    {
        var none = ImmutableSortedDictionary<Hash256, SliceSet>.Empty;
        return slices is null ? none : none.Add(Model(0, 1).ModelId, slices);
    }
}
