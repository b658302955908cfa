using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Import.History;

/// <summary>A commit that may be worth attaching.</summary>
/// <param name="Id">The hub's id for it, which for an annotated tag is not that of the commit.</param>
/// <param name="Revision">The commit or tag to ask the hub for.</param>
/// <param name="Tags">The tags that point at it.</param>
internal sealed record HistoryCandidate(string Id, string Revision, ImmutableArray<GitRef> Tags);

/// <summary>Decides whose history is kept, and how much of it, without I/O.</summary>
internal static class HistoryRule
{
    // Every node keeps the record of every commit in memory.
    private const int SharedCommits = 50_000, MinKept = 4, MaxKept = 400;

    private const int MaxExamined = 100, FilesPerPage = 1000;

    // Half of what a holder and an entry allow, so that later publications can still be attached.
    private const long ModelBytesPerByte = 200, MaxBytes = CommitAttachment.MaxTotalBytes / 2;

    // Even a small model may have replaced a large tokenizer once.
    private const long MinBytes = 24 << 20;

    /// <summary>Lists the Git commits that names lead to.</summary>
    public static IEnumerable<ModelCommit> ListHeads(IEnumerable<CatalogueEntry> entries) =>
        entries.ListCommits().Where(commit => !commit.IsHistory).GroupBy(commit => commit.Model)
            .SelectMany(MainHistory.FindMain)
            .Where(commit => GitCommitProofVerifier.GetCommitId(commit.Revision) is not null);

    /// <summary>Whether the catalogue shows that a commit was added by its id, a tag or another branch.</summary>
    public static bool WasExplicit(ModelCommit head) => head.Aliases.Refs is [var requested, ..]
        ? requested.Name != GitRef.Main || requested.IsIncidental
        : head.Entry.IsOldCommit;

    /// <summary>
    /// Returns how many of the newest commits are examined, and how many tagged ones besides. A long file list takes
    /// several requests for each.
    /// </summary>
    public static int GetMaxExamined(ModelCommit head) => Math.Max(1, MaxExamined / (1 + head.Files / FilesPerPage));

    /// <summary>Returns the most earlier commits that one repository gains, in a catalogue of so many models.</summary>
    public static int GetMaxKept(int models) => Math.Clamp(SharedCommits / Math.Max(1, models), MinKept, MaxKept);

    /// <summary>Returns the size of an entry's attachments, in bytes, up to which history is added.</summary>
    public static long GetMaxBytes(CatalogueEntry entry) =>
        Math.Clamp(entry.Bytes / ModelBytesPerByte, MinBytes, MaxBytes);

    /// <summary>
    /// Orders the commits to examine, alternating between tagged and newest so that neither kind waits for the other.
    /// <paramref name="newest"/> starts with the head's parent.
    /// </summary>
    public static List<HistoryCandidate> Order(
        IReadOnlyList<string> newest, IEnumerable<(GitRef Ref, string Commit)> refs, int maxTagged)
    {
        // Version numbers and training steps grow in length, so this order puts the latest first.
        var tags = refs.Where(one => IsUsableTag(one.Ref)).OrderByDescending(one => one.Ref.Name.Length)
            .ThenByDescending(one => one.Ref.Name, StringComparer.Ordinal).ToLookup(one => one.Commit, one => one.Ref);
        var tagged = newest.Where(tags.Contains).Union(tags.Select(same => same.Key)).Take(maxTagged);
        var ids = tagged.Index().Concat(newest.Index()).OrderBy(one => one.Index).Select(one => one.Item).Distinct();
        return [.. ids.Select(Describe)];

        HistoryCandidate Describe(string id) =>
            new(id, newest.Contains(id) ? id : tags[id].First().Name, [.. tags[id]]);
    }

    /// <summary>
    /// Says why a file that the catalogue lacks must not be published; null if it may be. Its author may
    /// have removed it for that very reason.
    /// </summary>
    public static string? FindSecret(string path, byte[] content)
    {
        if (ModelFileFilter.IsSecret(path, content.Length)) return $"'{path}' may be a secret";
        return SecretScanner.Find(content) is { } secret ? $"'{path}' {secret}" : null;
    }

    /// <summary>
    /// Whether a commit's own files are dangerous, or have a safety label that one of its model's donors declines.
    /// Version 0.6 would give up the weights for that label.
    /// </summary>
    public static bool HasHarmfulLabel(ModelCommit commit, IEnumerable<ModelDeclineRuleSet> declines) =>
        commit.Attachment!.Hazards.Contains(ModelSafetyLabels.DangerousPickle)
        || declines.Any(rules => rules.DeclinesOnlyCommit(commit));

    // A tag called main would move the branch.
    private static bool IsUsableTag(GitRef one) =>
        one.IsTag && GitRef.Shorten(one.Name) != GitRef.Main && ModelName.ValidateRevision(one.Name) is null;
}
