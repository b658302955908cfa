using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>Slices that one node would release, and the bytes that this frees there.</summary>
internal readonly record struct SparePart(int Node, SliceRun Run, long FreedBytes);

/// <summary>
/// A copy that could be given up: one replica of each of the slices that have the most. Unless those are all of the
/// model's slices, it is a fragment.
/// </summary>
/// <param name="Model">The model.</param>
/// <param name="Parts">Where its replicas are.</param>
/// <param name="CopiesToLeave">How many replicas other nodes must prove before each release.</param>
internal sealed record SpareCopy(ModelAllocation Model, List<SparePart> Parts, int CopiesToLeave)
{
    public long FreedBytes { get; } = Parts.Sum(part => part.FreedBytes);
}

/// <summary>
/// Finds the copies that nodes may give up to make room for another, cheapest first: fragments, and then whole copies
/// in the reverse of the order in which copies are made. See docs/internals/deletion.md.
/// </summary>
internal sealed class SpareCopyFinder(PlannerNodeTable nodes, CopyPlacer placer, IEnumerable<ModelAllocation> models)
{
    /// <summary>The replicas that remain under <see cref="ReplicationPolicy.RescuesSingleCopies"/>.</summary>
    public const int RescueFloor = 2;

    private readonly List<Stock> _stocks =
    [
        .. models.Where(model => !model.View.Origin.HasChanged && model.Runs.Count > 0)
            .Select(model => new Stock(model, [.. model.Runs]))
            // Until every slice has a keeper, the held slices are not a fragment, but all that there is of the model.
            .Where(stock => stock is { Most: > RescueFloor, Fewest: > 0 }),
    ];

    /// <summary>A model's slices, without the replicas that have been given up.</summary>
    private sealed record Stock(ModelAllocation Model, List<SliceRun> Runs)
    {
        public int Most { get; } = Runs.Max(run => run.Replicas.Keepers.Length);
        public int Fewest { get; } = Runs.Min(run => run.Replicas.Keepers.Length);

        public Stock Without(SpareCopy copy)
        {
            var releasers = copy.Parts.ToLookup(part => part.Run.First, part => part.Node);
            return new(Model, Runs.ConvertAll(run => run with
            {
                Replicas = run.Replicas with { Keepers = run.Replicas.Keepers.RemoveRange(releasers[run.First]) },
            }));
        }
    }

    private ReplicationPolicy Policy => nodes.View.Policy;

    /// <summary>
    /// Returns how many replicas of a slice must remain when one is deleted to make space for another model: half the
    /// replica target, rounded up, and at least three. Uses the network's default target if that is higher than the
    /// model's, because an attacker with a stolen catalogue signing key could lower the model's.
    /// </summary>
    public static int GetFloor(ModelView model, ReplicationPolicy policy) =>
        Math.Max(policy.RebalanceFloor, (model.GetCataloguedTarget(policy) + 1) / 2);

    /// <summary>
    /// Lists the copies that may be given up for a copy, and that free space where it can be stored. Each assumes that
    /// the earlier ones of its model are given up too.
    /// </summary>
    public IEnumerable<SpareCopy> List(NextCopy beneficiary)
    {
        var queue = new PriorityQueue<Stock, (bool, int, (bool, int), long, int)>();
        foreach (var stock in _stocks.Where(stock => stock.Model != beneficiary.Model)) Enqueue(stock);
        var takers = queue.Count > 0 ? FindTakers(beneficiary) : [];
        while (queue.TryDequeue(out var stock, out _))
        {
            if (Select(stock, GetCopiesToLeave(stock, beneficiary), takers) is not { } spare) continue;
            yield return spare;
            Enqueue(stock.Without(spare));
        }

        // Small copies go first, so that little more is freed than is needed.
        void Enqueue(Stock stock)
        {
            if (stock.Most <= GetCopiesToLeave(stock, beneficiary) || stock.Model.IsGrowing) return;
            var (isHosted, lowerTarget) = RepairPriority.GetImportance(nodes, stock.Model.View);
            queue.Enqueue(stock, (stock.Fewest == stock.Most, -stock.Most, (!isHosted, -lowerTarget),
                stock.Model.View.Entry.Bytes, queue.Count));
        }
    }

    /// <summary>Records that a copy is given up, so that it is not listed again.</summary>
    public void Remove(SpareCopy copy)
    {
        var at = _stocks.FindIndex(stock => stock.Model == copy.Model);
        _stocks[at] = _stocks[at].Without(copy);
    }

    private int GetCopiesToLeave(Stock stock, NextCopy beneficiary)
    {
        var (model, floor) = (stock.Model.View, GetFloor(stock.Model.View, Policy));
        var isFragment = stock.Fewest < stock.Most;
        if (stock.Most <= floor)
            return Policy.RescuesSingleCopies && (isFragment || beneficiary.Copies <= 1) ? RescueFloor : floor;
        if (beneficiary.Model.View.Origin.HasVanished && model.Origin.IsHosted) return floor;
        // With one copy more than the beneficiary, a model yields only if the beneficiary matters more.
        var mattersLess = beneficiary.Priority.Importance.CompareTo(RepairPriority.GetImportance(nodes, model)) < 0;
        var fairShare = beneficiary.Copies + (mattersLess ? 0 : 1);
        return Math.Max(floor, isFragment ? Math.Min(fairShare, stock.Fewest) : fairShare);
    }

    private bool[] FindTakers(NextCopy copy)
    {
        var takers = new bool[nodes.Count];
        foreach (var run in copy.Model.Runs.Where(copy.Includes))
        {
            var marks = run.Mark(nodes);
            for (var node = 0; node < takers.Length; node++)
                takers[node] = takers[node] || (!marks.IsExcluded(node) && placer.Accepts(node, copy.Model));
        }
        return takers;
    }

    private SpareCopy? Select(Stock stock, int copiesToLeave, bool[] takers)
    {
        var model = stock.Model;
        var order = ListReleasers(model.View, takers);
        List<SparePart> parts = [];
        foreach (var run in stock.Runs.Where(run => run.Replicas.Keepers.Length == stock.Most))
        {
            var keepers = run.Replicas.Keepers;
            var at = order.FindIndex(
                node => keepers.Contains(node) && CanProve(keepers.Remove(node), copiesToLeave, model));
            if (at < 0) return null;
            model.Order.SelectSlice(run.First);
            parts.Add(new SparePart(order[at], run, run.Bytes - model.Order.GetSharedBytes(order[at])));
        }
        return parts.Exists(part => takers[part.Node] && part.FreedBytes > 0) ? new(model, parts, copiesToLeave) : null;
    }

    /// <summary>
    /// Lists the holders that may release a model's slices, in order of preference. A node that has announced a release
    /// keeps its turn. A newcomer volunteers, because older members cannot rely on its proofs. Preferring the emptiest
    /// node gathers the freed space in one place, and keeps the choice the same after each release.
    /// </summary>
    private List<int> ListReleasers(ModelView model, bool[] takers) =>
    [
        .. from holder in model.Holders
           let node = nodes.Find(holder.Node)
           where node >= 0 && holder is { InPlace: false, IsPinned: false } && !nodes.Nodes[node].AcceptsNothingNew
           let volunteers = node == nodes.Self && nodes.IsNewcomer
           orderby (!takers[node], holder.Verified.Count, GetEarliestIntentMs(model, holder), !volunteers,
               -nodes.Nodes[node].FreeBytes)
           select node,
    ];

    private static long GetEarliestIntentMs(ModelView model, ModelSlicesOnNode holder) => model.Intents
        .Where(intent => intent.Ticket.Node == holder.Node && holder.Verified.Contains(intent.Slice))
        .Min(intent => (long?)intent.Ticket.IssuedMs) ?? long.MaxValue;

    // As in the release rule, holders on probation count for a third of the target, and not at all in a rescue.
    private bool CanProve(ImmutableArray<int> others, int copies, ModelAllocation model)
    {
        var onProbation = others.Count(node => nodes.OnProbation[node]);
        var allowed = copies == RescueFloor ? 0 : model.View.GetCataloguedTarget(Policy) / 3;
        return others.Length - onProbation + Math.Min(onProbation, allowed) >= copies;
    }
}
