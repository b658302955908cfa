using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>The files that a <see cref="RestorePipeline"/> restores, with the ways to get and verify them.</summary>
public interface IRestoreSource
{
    /// <summary>Names the staging folder, so that any later restore of the same torrent resumes there.</summary>
    Hash256 Id { get; }

    /// <summary>The model's name, for messages.</summary>
    string Name { get; }

    /// <summary>The name of the torrent's root folder.</summary>
    string TorrentName { get; }

    /// <summary>The selected files.</summary>
    ImmutableArray<ManifestFile> Files { get; }

    /// <summary>Puts every piece of some files in the staging folder. Returns the bytes downloaded.</summary>
    Task<long> FetchAsync(ImmutableArray<ManifestFile> files, RestoreStagingFolder staging);

    /// <summary>Reads files in a folder, and returns one result for each, in order.</summary>
    Task<ImmutableArray<FileVerificationResult>> VerifyAsync(
        ImmutableArray<ManifestFile> files, string folder, IProgress<FileHashProgress> progress,
        CancellationToken cancellation);

    /// <summary>Describes a staged file that still fails verification after a retry.</summary>
    CommandException CreateMismatchError(FileVerificationResult bad, RestoreStagingFolder staging);

    /// <summary>
    /// Checks files against their Git commit; null if the source claims none. <paramref name="getPath"/> locates those
    /// that are present and intact.
    /// </summary>
    /// <exception cref="CommandException">The <see cref="CommitProofPolicy"/> refuses them.</exception>
    Task<CommitProofResult?> CheckProofAsync(ImmutableArray<ManifestFile> files, Func<ManifestFile, string?> getPath) =>
        Task.FromResult<CommitProofResult?>(null);

    /// <summary>Stages the intact pieces of damaged files in a folder, if the source can recognise them.</summary>
    Task SalvageAsync(
        ImmutableArray<ManifestFile> files, string folder, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation) => Task.CompletedTask;
}
