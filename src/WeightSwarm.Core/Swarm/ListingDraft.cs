using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// The records that one key signs to change a model's listing. Every commit gets a record of its own, so that replacing
/// the entry loses none.
/// </summary>
/// <param name="Model">The model's id.</param>
/// <param name="Copied">The commits that so far are only in the key's entry.</param>
/// <param name="Added">The new statements about commits.</param>
/// <param name="Entry">The key's new entry; null if it needs none.</param>
/// <param name="Current">The key's entry until now; null if it has none.</param>
public sealed record ListingDraft(
    Hash256 Model, IReadOnlyList<CommitAttachment> Copied, IReadOnlyList<CommitAttachment> Added, V1.Entry? Entry,
    Record? Current)
{
    /// <summary>
    /// Returns the commit records. The Unix time must come from the clock, because an idle core's is behind, and
    /// <c>curator remove --since</c> relies on it.
    /// </summary>
    public IReadOnlyList<UnsignedRecord> ListCommitRecords(long nowMs) =>
    [
        .. Copied.Select(commit => CommitCodec.Write(Model, commit, signedMs: null)),
        .. Added.Select(commit => CommitCodec.Write(Model, commit, nowMs)),
    ];

    /// <summary>
    /// Drafts a new entry. Its commits are added to the model's, and those that it lacks stay. The key does not sign
    /// what others have listed, so that their removal can still undo it.
    /// </summary>
    public static ListingDraft ForEntry(SwarmCore core, NodeId author, V1.Entry body)
    {
        var entry = CatalogueEntryCodec.Map(body);
        var catalogued = core.GetCommits(entry.ModelId).Decide();
        return Create(core, author, entry.ModelId, body, entry.Attachments.Where(catalogued.IsChangedBy));
    }

    /// <summary>Drafts a new entry, whose commits all become the key's own.</summary>
    public static ListingDraft ForAdoption(SwarmCore core, NodeId author, V1.Entry body)
    {
        var entry = CatalogueEntryCodec.Map(body);
        return Create(core, author, entry.ModelId, body, entry.Attachments);
    }

    /// <summary>
    /// Drafts statements about a model's commits. Without any, it only records those of the key's entry.
    /// </summary>
    public static ListingDraft ForCommits(
        SwarmCore core, NodeId author, Hash256 model, params IEnumerable<CommitAttachment> statements) =>
        Create(core, author, model, body: null, statements);

    /// <inheritdoc cref="CommitTakeover.Draft()"/>
    public static ImmutableArray<CommitAttachment> ListForTakeover(
        SwarmCore core, NodeId curator, Hash256 model, long sinceMs) =>
        new CommitTakeover(core.GetCommits(model), curator, sinceMs).Draft();

    /// <summary>Lists the models of those of a curator's commit records that new rules would drop.</summary>
    public static IEnumerable<Hash256> ListAffectedModels(IEnumerable<Record> records, Charter after) => records
        .Where(record => record.Kind == RecordKind.Commit
            && !after.IsCurator(record.Author, CommitCodec.Read(record).Commit.Model, record.IssuedMs))
        .Select(RecordBodyCodec.GetModel).Distinct();

    /// <summary>Whether a key's statement would list or withdraw its commit, or another key overrules it.</summary>
    public static bool TakesEffect(SwarmCore core, NodeId author, Hash256 model, CommitAttachment statement)
    {
        var after = core.GetCommits(model).Add(author, [statement], core.Now.UnixMs).Decide();
        return after.Find(statement)!.IsWithdrawn == statement.IsWithdrawn;
    }

    private static ListingDraft Create(
        SwarmCore core, NodeId author, Hash256 model, V1.Entry? body, IEnumerable<CommitAttachment> statements)
    {
        var own = core.GetCommits(model).Statements.Where(one => one.Author == author)
            .ToLookup(one => one.IsRecord, one => one.Commit);
        var recorded = CommitList.Create(own[true]);
        var copied = own[false].Where(recorded.IsChangedBy).ToList();
        var added = statements.Where(recorded.Merge(copied).IsChangedBy).ToList();

        var current = core.FindRecord(RecordKey.Create(author, RecordKind.Entry, model.ToArray()));
        return new(model, copied, added, body is null ? null : CatalogueEntryCodec.WithoutCommits(body), current);
    }
}
