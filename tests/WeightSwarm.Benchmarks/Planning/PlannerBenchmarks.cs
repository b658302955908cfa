using System.Buffers.Binary;
using System.Collections.Immutable;
using BenchmarkDotNet.Attributes;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Benchmarks;

/// <summary>
/// Cost of a planning pass by network size. Targets: 1 s for a full pass over 50,000 slices, 50 ms for the pass after
/// losing one node, and 1 ms per deficit with 10,000 candidates.
/// </summary>
[MemoryDiagnoser]
[Config(typeof(ShortInProcess))]
public class PlannerBenchmarks
{
    private const int Slices = 50;
    private readonly Instant _now = new(1_000_000, 1_000_000);
    private readonly LocalPlannerInput _own = new()
    {
        FreeBytes = 1L << 40,
        Fetching = ImmutableSortedDictionary<Hash256, SliceSet>.Empty,
        Held = ImmutableSortedDictionary<Hash256, SliceSet>.Empty,
    };

    private readonly ReplicationPlanner _planner = new();
    private SwarmView _healthy = null!, _oneLost = null!, _underReplicated = null!,
        _underReplicatedWithLocations = null!, _oneDeficit = null!;
    private bool _lost;

    [Params(1_000, 10_000)]
    public int Nodes { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        _healthy = CreateView(Nodes, models: 1_000, holdersPerModel: 20, target: 5);
        _oneLost = _healthy with { Version = 2, Nodes = MarkOneAbsent(_healthy) };
        _underReplicated = CreateView(Nodes, models: 1_000, holdersPerModel: 20, target: 8);
        _underReplicatedWithLocations = WithLocations(_underReplicated);
        _oneDeficit = CreateView(Nodes, models: 1, holdersPerModel: 2, target: 3, slices: 1);
        if (CountPlanSteps(_oneLost) == 0) throw new InvalidOperationException("the lost node held nothing");
    }

    [Benchmark]
    public int PassOver50000SlicesWithoutDeficit() => new ReplicationPlanner().Plan(_healthy, _own, _now).Steps.Length;

    /// <summary>Alternates between a view with one node past its grace period and one with that node back.</summary>
    [Benchmark]
    public int PassAfterTheLossOfOneNode()
    {
        _lost = !_lost;
        return _planner.Plan(_lost ? _oneLost : _healthy, _own, _now).Steps.Length;
    }

    [Benchmark]
    public int PassOver50000SlicesAllWithDeficit() =>
        new ReplicationPlanner().Plan(_underReplicated, _own, _now).Steps.Length;

    /// <summary>All slices have a deficit, and nodes declare one of 300 autonomous systems and 40 countries.</summary>
    [Benchmark]
    public int PassOver50000SlicesAllWithDeficitInPlaces() =>
        new ReplicationPlanner().Plan(_underReplicatedWithLocations, _own, _now).Steps.Length;

    [Benchmark]
    public int PassOverOneDeficit() => new ReplicationPlanner().Plan(_oneDeficit, _own, _now).Steps.Length;

    [Benchmark]
    public int HealthOf50000Slices() => ModelHealthReport.FromView(_healthy, _now).Models.Length;

    private int CountPlanSteps(SwarmView view) => new ReplicationPlanner().Plan(view, _own, _now).Steps.Length;

    /// <summary>Marks the node holding the most models as absent beyond its grace period.</summary>
    private ImmutableSortedDictionary<NodeId, NodeView> MarkOneAbsent(SwarmView view)
    {
        var busiest = view.Models.SelectMany(m => m.Holders).GroupBy(h => h.Node).MaxBy(g => g.Count())!.Key;
        return view.Nodes.SetItem(
            busiest, view.Nodes[busiest] with { AbsentSinceMs = _now.MonotonicMs - TimingProfile.Real.GraceMs - 1 });
    }

    private static SwarmView WithLocations(SwarmView view) => view with
    {
        Nodes = view.Nodes.Values.Select((node, n) => node with
        {
            Asn = 1 + (uint)(n * 7 % 300),
            Country = $"{(char)('A' + n % 20)}{(char)('A' + n / 20 % 2)}",
        }).ToImmutableSortedDictionary(node => node.Id, node => node),
    };

    internal static NodeId CreateId(int number)
    {
        var name = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(name, number);
        return new NodeId(Hash256.Compute(name));
    }

    /// <summary>Each slice is held by a quarter of its model's holders, or by all when there are few.</summary>
    private static SwarmView CreateView(int nodes, int models, int holdersPerModel, int target, int slices = Slices) =>
        new()
        {
            Version = 1,
            Self = CreateId(0),
            Policy = new ReplicationPolicy(target, TimingProfile.Real, FailureDomainRule.Subnet, 1L << 30),
            EpochSalt = Hash256.Compute("salt"u8),
            Nodes = Enumerable.Range(0, nodes).ToImmutableSortedDictionary(CreateId, n => new NodeView
            {
                Id = CreateId(n),
                DonatedBytes = 1L << 41,
                FreeBytes = 1L << 40,
                Subnets = [$"v4:10.{n / 250}.{n % 250}.0/24"],
            }),
            Models = [.. Enumerable.Range(0, models).Select(m => CreateModel(m, nodes, holdersPerModel, slices))],
        };

    private static ModelView CreateModel(int number, int nodes, int holders, int slices)
    {
        var stride = holders < 4 ? 1 : 4;
        var statements = Enumerable.Range(0, holders).Select(h => new ModelSlicesOnNode(
            CreateId(1 + (number * 7 + h) % (nodes - 1)),
            SliceSet.Create(Enumerable.Range(0, slices).Where(s => (s + h) % stride == 0)), SliceSet.Empty, false));
        return new ModelView(CreateEntry(number, slices), [.. statements.OrderBy(h => h.Node)], []);
    }

    private static CatalogueEntry CreateEntry(int number, int slices) => new()
    {
        ModelId = CreateId(1_000_000 + number).Hash,
        Model = $"org/model-{number}",
        Revision = "main",
        InfoHashV1 = [],
        ManifestHash = default,
        MetainfoHash = default,
        MetainfoBytes = 1,
        PieceLength = 1 << 20,
        Pieces = slices << 10,
        PiecesPerSlice = 1 << 10,
        Bytes = (long)slices << 30,
        Files = 1,
        Licence = "MIT",
        SliceLeaves = [.. Enumerable.Repeat(1 << 16, slices)],
    };
}
