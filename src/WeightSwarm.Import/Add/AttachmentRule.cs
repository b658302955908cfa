using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Import.Add;

/// <summary>A file of a commit that is being added. <c>Sha256</c> is in hex, and empty if not known yet.</summary>
public readonly record struct CommitFile(string Path, long Bytes, string Sha256)
{
    /// <summary>Describes the files of a manifest.</summary>
    public static List<CommitFile> From(IEnumerable<ManifestFile> files) =>
        [.. files.Select(file => new CommitFile(file.Path, file.Bytes, $"{file.Sha256}"))];

    /// <summary>Describes the files that a hub lists.</summary>
    public static List<CommitFile> From(IEnumerable<HubFile> files) =>
        [.. files.Select(file => new CommitFile(file.Path, file.Bytes, file.Sha256))];

    internal bool IsWeights => WeightFiles.IsWeights(Path, Bytes);

    internal bool MayBe(ManifestFile? other) =>
        other?.Bytes == Bytes && (Sha256.Length == 0 || Sha256 == $"{other.Sha256}");
}

/// <summary>Compares a commit's weights with those of a catalogued one, without I/O.</summary>
public static class AttachmentRule
{
    // Where no file is recognised as weights, as in a dataset, the changes must be a small share of the commit.
    private const int BytesPerChangedByte = 100;

    /// <summary>
    /// Whether a commit needs only small files besides those of a torrent. A whole commit may lack some of the
    /// torrent's weights; a selection that does is a model of its own.
    /// </summary>
    public static bool Allows(IReadOnlyList<CommitFile> commit, bool isWhole, IReadOnlyList<ManifestFile> torrent)
    {
        var changed = ListChanged(commit, torrent);
        if (changed.Exists(file => file.IsWeights)) return false;
        if (!CommitAttachment.AreSmall(changed.ConvertAll(file => file.Bytes))) return false;
        if (commit.Any(file => file.IsWeights)) return isWhole || !OnlyRemovesWeights(commit, torrent);
        return !changed.Exists(file => ModelFileNames.MayBeWeights(file.Path))
            && changed.Sum(file => file.Bytes) <= commit.Sum(file => file.Bytes) / BytesPerChangedByte;
    }

    /// <summary>Whether a commit lacks some of an earlier one's weights, and has no others instead.</summary>
    public static bool OnlyRemovesWeights(IReadOnlyList<CommitFile> commit, IReadOnlyList<ManifestFile> earlier) =>
        !ListChanged(commit, earlier).Exists(file => file.IsWeights)
        && commit.Count(file => file.IsWeights) < earlier.Count(file => WeightFiles.IsWeights(file.Path, file.Bytes));

    /// <summary>Whether a commit only removes weights, and some of them remain in no other format.</summary>
    internal static bool LosesWeights(IReadOnlyList<CommitFile> commit, IReadOnlyList<ManifestFile> earlier)
    {
        var kept = commit.Select(file => (file.Path, file.Bytes)).ToList();
        var weights = CommitFile.From(earlier).Where(file => file.IsWeights).Select(file => (file.Path, file.Bytes));
        return OnlyRemovesWeights(commit, earlier) && !DuplicateFormatFinder.AreDuplicates(weights.Except(kept), kept);
    }

    /// <summary>Lists the files of a commit that are known to differ from the earlier ones.</summary>
    public static List<CommitFile> ListChanged(IReadOnlyList<CommitFile> commit, IReadOnlyList<ManifestFile> earlier)
    {
        var byPath = earlier.ToDictionary(file => file.Path);
        return [.. commit.Where(file => !file.MayBe(byPath.GetValueOrDefault(file.Path)))];
    }
}
