using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>What the records say of one model, from which its view is made.</summary>
internal sealed class ModelParts
{
    public SortedDictionary<NodeId, CuratedEntry> Entries { get; } = [];
    public SortedDictionary<NodeId, V1.Holding> Holdings { get; } = [];
    /// <summary>The claims that stand.</summary>
    public SortedDictionary<(int Slice, NodeId Node), SliceClaim> Claims { get; } = [];
    /// <summary>What this node has seen of each claim, also of those that were taken back.</summary>
    public SortedDictionary<(int Slice, NodeId Node), ClaimTry> Tries { get; } = [];
    public SortedDictionary<(int Slice, NodeId Node), SliceIntent> Intents { get; } = [];
    /// <summary>What nodes report of its origin, holders or not.</summary>
    public SortedDictionary<NodeId, OriginFinding> OriginReports { get; } = [];
    /// <summary>The view made last; null when something has changed since.</summary>
    public ModelView? View { get; set; }
    /// <summary>The bucket of the model, once it was asked for.</summary>
    public int? Bucket { get; set; }
}
