using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>How much of a commit a copy has, according to the commit's proof and not to its holder.</summary>
/// <remarks>Missing paths are a stranger's text: sanitise them for display.</remarks>
/// <param name="ProvedBytes">The size of the wanted files whose SHA-256 is in the commit.</param>
/// <param name="Missing">The paths that the copy lacks. A folder without a tree stands for its contents.</param>
/// <param name="HasWanted">Whether it has every file that the query selects, and at least one.</param>
public sealed record CommitCoverage(long ProvedBytes, ImmutableArray<string> Missing, bool HasWanted)
{
    /// <summary>The wanted files that the copy has. The sizes of small files are claims until they arrive.</summary>
    public ImmutableArray<ManifestFile> Files { get; init; } = [];

    /// <summary>The paths of all files that the copy has, wanted or not.</summary>
    public ImmutableArray<string> Paths { get; init; } = [];

    /// <summary>The missing files that the query selects, and the missing folders in which it may select any.</summary>
    public ImmutableArray<string> MissingWanted { get; init; } = [];

    /// <summary>A pattern of the user's that matches no file of the commit. Nothing is wanted then.</summary>
    internal FileGlob? Unmatched { get; init; }

    /// <summary>The number and size of <see cref="Files"/>.</summary>
    public (int Files, long Bytes) Wanted => (Files.Length, Files.Sum(file => file.Bytes));

    /// <summary>All files that the copy has, with their Git ids.</summary>
    internal ImmutableArray<CommitFileMatch> Matches { get; init; } = [];

    /// <summary>The authentic Git objects from which this was computed.</summary>
    internal GitCommitProof? Proof { get; init; }

    /// <summary>Returns the union of copies. For each path, a proved size wins, and then the earlier copy.</summary>
    public static CommitCoverage Combine(NameQuery query, IEnumerable<FoundCopy> copies) =>
        Combine(query, copies.Select(copy => copy.Coverage).ToList());

    internal static CommitCoverage Combine(NameQuery query, IReadOnlyList<CommitCoverage> parts)
    {
        var objects = new CommitObjects();
        foreach (var part in parts) objects.Add(part.Proof);
        return Create(query, objects.ToProof(), parts.SelectMany(part => part.Matches));
    }

    /// <summary>Returns null unless the proof is for the query's commit, and covers every file of the list.</summary>
    internal static CommitCoverage? Compute(NameQuery query, Manifest manifest, byte[] proofBytes)
    {
        if (CommitProofProvider.Check(proofBytes, query.Commit, manifest).Proof is not var (proof, chain)) return null;
        return Create(query, proof.Trim(manifest.Files.Select(file => file.Path)), chain.Files);
    }

    /// <summary>Describes files that match an authentic proof. Without one, nothing is known to be missing.</summary>
    internal static CommitCoverage Create(NameQuery query, GitCommitProof? proof, IEnumerable<CommitFileMatch> files)
    {
        if (proof is null) return new(0, [], false);
        var matches = files.OrderByDescending(match => match.IsPointer).DistinctBy(match => match.File.Path)
            .OrderBy(match => match.File.Path, Comparer<string>.Create(ModelPath.Compare)).ToImmutableArray();
        var paths = matches.Select(match => match.File.Path).ToImmutableArray();
        var listing = CommitObjects.CreateListing(proof);
        var missing = CommitObjects.ListOthers(listing, paths);
        var unmatched = query.Globs.FirstOrDefault(glob => glob.IsRequired
            && !paths.Any(glob.Matches) && !missing.Exists(path => MayMatch(glob, path)));
        // Selecting only by that pattern selects nothing, which every caller reports.
        if (unmatched is not null) query = query with { Globs = [unmatched] };
        var missingWanted =
            missing.FindAll(path => query.Globs.IsEmpty || query.Globs.Any(glob => MayMatch(glob, path)));
        var wanted = matches.RemoveAll(match => !query.Selects(match.File.Path));
        return new CommitCoverage(
            wanted.Where(match => match.IsPointer).Sum(match => match.File.Bytes),
            [.. missing], !wanted.IsEmpty && missingWanted.Count == 0)
        {
            Files = [.. wanted.Select(match => match.File)],
            Paths = paths,
            MissingWanted = [.. missingWanted],
            Unmatched = unmatched,
            Matches = matches,
            Proof = proof,
        };

        // A link may lead to a folder.
        bool MayMatch(FileGlob glob, string path) => listing.IsFolder(path) ? glob.MayMatchBelow(path)
            : glob.Matches(path) || glob.Pattern.StartsWith($"{path}/", StringComparison.Ordinal);
    }
}
