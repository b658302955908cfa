using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The justification that a caller gives for erasing data from a donated folder.</summary>
public enum ErasureReason
{
    /// <summary>Another node keeps a copy.</summary>
    CopiesElsewhere,
    /// <summary>This node has the same data in another place, and has just read it there.</summary>
    LocalDuplicate,
    /// <summary>The owner ordered it with a command, a deadline or a setting.</summary>
    OwnersOrder,
    /// <summary>The data is not a copy, such as the leftovers of a cancelled fetch.</summary>
    Unverified,
}

/// <summary>The evidence about some data at the moment of erasing it. The defaults permit nothing.</summary>
public readonly record struct ErasureFacts
{
    /// <summary>Whether the data is neither a stored slice nor the protected remainder of a damaged one.</summary>
    public bool IsLeftover { get; init; }

    /// <summary>Whether the release rule gave the slice up, after enough nodes had proved their copies.</summary>
    public bool WasReleasedWithProofs { get; init; }

    /// <summary>Whether the model is known not to be in the catalogue, so that no node can be asked about it.</summary>
    public bool IsUncatalogued { get; init; }

    /// <summary>Whether the model is withdrawn, which may be undone, and its trash has not expired yet.</summary>
    public bool MayBeListedAgain { get; init; }

    /// <summary>
    /// Whether two nodes that intend to keep their copies have just proved a sample, or one that has also proved every
    /// piece.
    /// </summary>
    public bool IsProvedElsewhere { get; init; }

    /// <inheritdoc cref="CommitHolderLookup.GuardsCommit"/>
    public bool GuardsCommit { get; init; }

    /// <summary>Whether the duplicate that was read is still present and unchanged, and is another file.</summary>
    public bool HasLocalDuplicate { get; init; }

    /// <summary>Whether an order covers this data, is due, and has been neither met nor revoked.</summary>
    public bool IsOrdered { get; init; }
}

/// <summary>The one rule that decides whether weights may be erased. See docs/internals/deletion.md.</summary>
public static class ErasureRule
{
    /// <summary>Whether the facts support the caller's reason. Facts that support another reason do not help.</summary>
    public static bool Permits(ErasureReason reason, ErasureFacts facts) => reason switch
    {
        ErasureReason.CopiesElsewhere when facts.IsUncatalogued =>
            facts.WasReleasedWithProofs && !facts.MayBeListedAgain,
        ErasureReason.CopiesElsewhere => facts.IsProvedElsewhere && !facts.GuardsCommit,
        ErasureReason.LocalDuplicate => facts.HasLocalDuplicate,
        ErasureReason.OwnersOrder => facts.IsOrdered,
        ErasureReason.Unverified => facts.IsLeftover,
        _ => false,
    };

    /// <summary>
    /// Returns the slices that no other node keeps, or that guard a commit which has had time to spread. Nodes that
    /// are away count during the grace period.
    /// </summary>
    public static SliceSet FindLastCopies(SwarmView view, ModelView model, Instant now)
    {
        var nodes = view.Nodes;
        foreach (var holder in model.Holders)
            if (nodes.TryGetValue(holder.Node, out var node) && node.GetAwayMs(now) <= view.Policy.Timings.GraceMs)
                nodes = nodes.SetItem(node.Id, node.AsReturned());
        view = view with { Nodes = nodes };
        var last = view.GetSlicesWithFewerHolders(model, 1, ReplicaAvailability.Staying);
        if (model.Entry.Attachments.IsEmpty) return last;
        return last.Union(SliceSet.Create(Enumerable.Range(0, model.Entry.Slices).Where(
            slice => view.ListGuardedCommits(model, slice).Any(HadTimeToSpread))));

        bool HadTimeToSpread(CommitGroup group) => !group.IsNewerThan(view.Policy.Timings.NightMs, now);
    }
}
