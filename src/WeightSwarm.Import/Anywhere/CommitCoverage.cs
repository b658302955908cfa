using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Catalogue.Provenance;

namespace WeightSwarm.Import.Anywhere;

/// <summary>How much of a commit a copy has, according to the commit's proof and not to its holder.</summary>
/// <param name="ProvedBytes">The size of the wanted files whose SHA-256 is in the commit.</param>
/// <param name="Missing">The first paths of the commit that the copy lacks; empty if it is whole.</param>
/// <param name="HasWanted">Whether it has every file that the query selects, and at least one.</param>
/// <param name="Patterns">Patterns that select the files of a partial copy; empty if it is whole.</param>
public sealed record CommitCoverage(
    long ProvedBytes, ImmutableArray<string> Missing, bool HasWanted, ImmutableArray<string> Patterns)
{
    private const int MaxMissing = 16, MaxPatterns = 64;

    /// <summary>The wanted files that the copy has. The sizes of small files are claims until they arrive.</summary>
    public (int Files, long Bytes) Wanted { get; init; }

    /// <summary>The hash of the manifest of just those files; null if there are none.</summary>
    internal Hash256? WantedManifest { get; init; }

    /// <summary>Returns null unless the proof is for the query's commit, and covers every file of the list.</summary>
    internal static CommitCoverage? Compute(NameQuery query, Manifest manifest, byte[] proofBytes)
    {
        if (CommitProofProvider.Check(proofBytes, query.Commit, manifest).Proof is not var (proof, chain)) return null;
        var paths = manifest.Files.Select(file => file.Path).ToList();
        var listing = new CommitFileListing(chain.Commit.Tree, proof.Trees);
        var missing = listing.ListOthers(paths).ToList();
        var wanted = chain.Files.RemoveAll(match => !query.Selects(match.File.Path));
        return new CommitCoverage(
            wanted.Where(match => match.IsPointer).Sum(match => match.File.Bytes),
            [.. missing.Take(MaxMissing).Select(PlainText.Sanitise)],
            !wanted.IsEmpty && !missing.Exists(path => query.Selects(path) || IsNamedFolder(path)),
            missing.Count == 0 ? [] : [.. ListPatterns(paths, missing).Take(MaxPatterns)])
        {
            Wanted = (wanted.Length, wanted.Sum(match => match.File.Bytes)),
            WantedManifest = wanted.IsEmpty ? null : Manifest.FromFiles(wanted.Select(match => match.File)).Hash,
        };

        // The proof does not list the contents of a folder of which the copy has nothing.
        bool IsNamedFolder(string path) =>
            query.Globs.Any(glob => glob.Pattern.StartsWith($"{path}/", StringComparison.Ordinal));
    }

    // Hundreds of shards must fit into a command.
    private static IEnumerable<string> ListPatterns(List<string> paths, List<string> missing) => paths
        .GroupBy(path => Path.Join(Path.GetDirectoryName(path), $"*{Path.GetExtension(path)}"))
        .SelectMany(alike =>
            alike.Count() > 1 && !missing.Exists(new FileGlob(alike.Key).Matches) ? [alike.Key] : alike.ToArray());
}
