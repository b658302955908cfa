using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// The only answer to "does another node have this attached commit?". Only a node's report proves that it has one, and
/// only its report proves that it has not.
/// </summary>
public static class CommitHolderLookup
{
    // Bounds the records about one commit in a large network.
    private const int MaxAdvertisedSpares = 3;

    /// <summary>Lists the commits that this node may have, and that no online, staying holder confirms.</summary>
    public static IEnumerable<ModelCommit> ListLastCommits(this SwarmView view, ModelView model) =>
        view.ListOwnCommits(model).Where(group => !view.IsKept(model, group, Enumerable.Range(0, model.Entry.Slices)))
            .SelectMany(group => group.Commits).Select(one => new ModelCommit(model.Entry, one));

    /// <summary>
    /// Whether this node's copy of a slice must stay for the sake of a commit, which no online node that keeps the
    /// slice confirms. A donated disk keeps a model's commits only while it has some of its slices.
    /// </summary>
    public static bool GuardsCommit(this SwarmView view, ModelView model, int slice) =>
        view.ListGuardedCommits(model, slice).Any();

    /// <summary>
    /// Whether this node's <paramref name="complete"/> commits, given by manifest hash, include one that would seem
    /// lost without it. Only then does a node without weights report its commits.
    /// </summary>
    public static bool HasNeededSpare(
        this SwarmView view, ModelView model, IReadOnlySet<Hash256> complete, Instant now)
    {
        return complete.Count > 0 && model.Commits.Groups.Any(
            group => NeedsSpare(group) && group.Commits.Any(commit => complete.Contains(commit.ManifestHash)));

        bool NeedsSpare(CommitGroup group)
        {
            var others = group.Confirmed.RemoveAll(node => !view.IsWithinGrace(node, now));
            return others.All(node => model.Holders.BinarySearch(node) is null)
                && others.Count(node => node.CompareTo(view.Self) < 0) < MaxAdvertisedSpares;
        }
    }

    internal static IEnumerable<CommitGroup> ListOwnCommits(this SwarmView view, ModelView model) =>
        model.Commits.Reports.ContainsKey(view.Self)
            ? model.Commits.Groups.Where(group => group.MayBeOn(view.Self)) : [];

    /// <summary>Lists the commits for which <see cref="GuardsCommit"/> is true.</summary>
    internal static IEnumerable<CommitGroup> ListGuardedCommits(this SwarmView view, ModelView model, int slice) =>
        model.Holders.BinarySearch(view.Self) is null ? []
            : view.ListOwnCommits(model).Where(group => !view.IsKept(model, group, [slice]));

    /// <summary>Whether any node that is online, or within the grace period, may have the commits.</summary>
    internal static bool MayExist(this SwarmView view, CommitGroup group, Instant now) =>
        group.Confirmed.Concat(group.Unknown).Any(node => view.IsWithinGrace(node, now));

    /// <summary>Whether all of the commits were added within the last <paramref name="periodMs"/>.</summary>
    internal static bool IsNewerThan(this CommitGroup group, long periodMs, Instant now) =>
        group.Commits.All(commit => Math.Abs(now.UnixMs - commit.AddedMs) < periodMs);

    private static bool IsKept(this SwarmView view, ModelView model, CommitGroup group, IEnumerable<int> slices) =>
        view.GetOtherHolders(model, slices, ReplicaAvailability.Staying)
            .Any(holder => group.Confirmed.Contains(holder.Node));

    private static bool IsWithinGrace(this SwarmView view, NodeId node, Instant now) =>
        view.FindMember(node)?.GetAbsentMs(now) <= view.Policy.Timings.GraceMs;
}
