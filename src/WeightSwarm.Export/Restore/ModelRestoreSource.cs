using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>Puts every piece of the selected files in the staging folder. Returns the bytes downloaded.</summary>
public delegate Task<long> RestoreFetcher(RestoreFileSelection selection, RestoreStagingFolder staging);

/// <summary>The files of a catalogued model, which are verified against the SHA-256 hashes in its manifest.</summary>
public sealed class ModelRestoreSource(
    RestoreFileSelection selection, RestoreFetcher fetch,
    Func<ImmutableArray<ManifestFile>, string, Task<CommitProofResult?>> checkProof) : IRestoreSource
{
    private static readonly TimeSpan _pieceReadTimeout = TimeSpan.FromMinutes(2);

    /// <inheritdoc/>
    public Hash256 Id => selection.Content.Entry.ModelId;

    /// <inheritdoc/>
    public string Name => selection.Content.Entry.Model;

    /// <inheritdoc/>
    public string TorrentName => selection.Content.Metainfo.Name;

    /// <inheritdoc/>
    public ImmutableArray<ManifestFile> Files => selection.Files;

    /// <inheritdoc/>
    public Task<long> FetchAsync(ImmutableArray<ManifestFile> files, RestoreStagingFolder staging) =>
        fetch(selection.Narrow(files), staging);

    /// <inheritdoc/>
    public Task<ImmutableArray<FileVerificationResult>> VerifyAsync(
        ImmutableArray<ManifestFile> files, string folder, IProgress<FileHashProgress> progress,
        CancellationToken cancellation) => ManifestFileVerifier.VerifyAsync(folder, files, progress, cancellation);

    /// <inheritdoc/>
    public CommandException CreateMismatchError(FileVerificationResult bad, RestoreStagingFolder staging) => new(
        CommandExitCode.VerificationFailed, ErrorCode.VerificationFailed,
        $"{Name}: {bad.Detail}, although every piece matches its hash in the .torrent; no files were restored, and " +
        $"the downloaded data is in {staging.Folder}");

    /// <inheritdoc/>
    public Task<CommitProofResult?> CheckProofAsync(ImmutableArray<ManifestFile> files, string folder) =>
        checkProof(files, folder);

    /// <inheritdoc/>
    public Task SalvageAsync(
        ImmutableArray<ManifestFile> files, string folder, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var damaged = new LocalPieceSource(folder, ModelDiskLayout.CreateWhole(selection.Content.Metainfo));
        var reader = new LocalPieceReader(selection.Content, [damaged], replica: null, _pieceReadTimeout);
        return new LocalPieceCopier(reader, selection.Narrow(files), staging, report).CopyAsync(cancellation);
    }
}
