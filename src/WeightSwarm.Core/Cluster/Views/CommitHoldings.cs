using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>Attached commits of one model that are on the same nodes, and so need counting only once.</summary>
/// <param name="Commits">At least one commit, oldest first.</param>
/// <param name="IsMain">Whether a name leads to them.</param>
/// <param name="Confirmed">The nodes that report having them, with or without weights, ordered by id.</param>
/// <param name="Unknown">The holders that do not say, such as those older than 0.6, ordered by id.</param>
public sealed record CommitGroup(
    ImmutableArray<CommitAttachment> Commits, bool IsMain, ImmutableArray<NodeId> Confirmed,
    ImmutableArray<NodeId> Unknown)
{
    /// <summary>The commit that stands for the group in messages.</summary>
    public CommitAttachment Newest => Commits[^1];

    /// <summary>Whether they are all history, whose loss is shown but raises no alert.</summary>
    internal bool IsHistory => Newest.IsHistory;

    internal bool MayBeOn(NodeId node) => Confirmed.Contains(node) || Unknown.Contains(node);
}

/// <summary>Which nodes have the attached commits of one model. Decoded on first use. Thread-safe.</summary>
public sealed class CommitHoldings
{
    private readonly Lazy<ImmutableArray<CommitGroup>> _groups = new(() => []);

    internal CommitHoldings(CatalogueEntry entry, ImmutableSortedDictionary<NodeId, ByteString> reports)
    {
        Reports = reports;
        _groups = new(() => Group(entry));
    }

    private CommitHoldings()
    {
    }

    /// <summary>
    /// The <see cref="HeldCommitsCodec"/> report of every holder, which may be empty, and of every other node that has
    /// made one.
    /// </summary>
    public ImmutableSortedDictionary<NodeId, ByteString> Reports { get; } =
        ImmutableSortedDictionary<NodeId, ByteString>.Empty;

    /// <summary>All attached commits, starting with those that a name leads to.</summary>
    public ImmutableArray<CommitGroup> Groups => _groups.Value;

    /// <summary>The value for a model without attached commits.</summary>
    internal static CommitHoldings None { get; } = new();

    private ImmutableArray<CommitGroup> Group(CatalogueEntry entry)
    {
        var main = entry.ListMainAttachments().Select(commit => commit.ManifestHash).ToImmutableSortedSet();
        var answers = Reports.GroupBy(report => report.Value, report => report.Key)
            .Select(nodes => (Nodes: nodes, Presence: HeldCommitsCodec.Read(entry, nodes.Key))).ToList();
        IEnumerable<IEnumerable<int>> groups =
            Enumerable.Range(0, entry.Attachments.Length).GroupBy(IsMain).OrderByDescending(group => group.Key);
        foreach (var answer in answers)
            groups = [.. groups.SelectMany(group => group.GroupBy(at => answer.Presence[at]))];
        return
        [
            .. groups.Select(group => new CommitGroup(
                [.. group.Select(at => entry.Attachments[at])], IsMain(group.First()),
                ListNodes(group.First(), CommitPresence.Complete), ListNodes(group.First(), CommitPresence.Unknown))),
        ];

        bool IsMain(int at) => main.Contains(entry.Attachments[at].ManifestHash);

        ImmutableArray<NodeId> ListNodes(int at, CommitPresence presence) =>
            [.. answers.Where(answer => answer.Presence[at] == presence).SelectMany(answer => answer.Nodes).Order()];
    }
}
