using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>The part of a commit that is in a target's folder.</summary>
/// <param name="Files">The proved files, sorted. Their pieces roots are not proved, and may be zero.</param>
/// <param name="Created">The paths in the commit of those that this run wrote.</param>
/// <param name="FetchedBytes">The payload that this run received.</param>
/// <param name="Proof">The merged proof, which covers the files.</param>
/// <param name="Coverage">The coverage of the files.</param>
/// <param name="Source">The unrefuted copy that supplied most; null if none was found.</param>
public sealed record CollectedCommit(
    ImmutableArray<ManifestFile> Files, ImmutableArray<string> Created, long FetchedBytes, byte[] Proof,
    CommitCoverage Coverage, FoundCopy? Source)
{
    /// <summary>The unrefuted copies that were found.</summary>
    public IReadOnlyList<FoundCopy> Copies { get; init; } = [];

    /// <summary>The coverage of the files together with all that the copies listed, wanted or not.</summary>
    public CommitCoverage Found { get; init; } = Coverage;
}

/// <summary>
/// Collects a commit from the copies of strangers. Each wanted file is taken from any copy, proved on arrival and kept,
/// so a false file costs only that file. While nothing arrives, holders are searched for again.
/// </summary>
public sealed class CommitDownloader
{
    private readonly ICopySearch _search;
    private readonly ICopyTransfer _transfer;
    private readonly ICommitTarget _target;
    private readonly TimeProvider _time;

    /// <summary>Creates a downloader for the commit and the files of the search's query.</summary>
    public CommitDownloader(NameSearch search, ICopyTransfer transfer, ICommitTarget target, TimeProvider time)
        : this((ICopySearch)search, transfer, target, time)
    {
    }

    internal CommitDownloader(ICopySearch search, ICopyTransfer transfer, ICommitTarget target, TimeProvider time) =>
        (_search, _transfer, _target, _time) = (search, transfer, target, time);

    /// <summary>The user's limit on the time without data; null for the defaults.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Proofs for files in the folder that perhaps no copy lists.</summary>
    public IReadOnlyList<byte[]> KnownProofs { get; init; } = [];

    /// <summary>Returns when no more files can be expected. Searches first if no copy is known.</summary>
    /// <exception cref="CommandException">No wanted file is in the folder, or files cannot be stored.</exception>
    /// <exception cref="IOException">The folder cannot be read or written.</exception>
    public async Task<CollectedCommit> RunAsync(IReadOnlyList<FoundCopy> known, CancellationToken cancellation)
    {
        await using var loop = new CommitDownloadLoop(_search, _transfer, _target, new WaitPolicy(Timeout), _time);
        return await loop.RunAsync(known, KnownProofs, cancellation);
    }
}
