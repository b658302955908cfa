using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>Puts every piece of the selected files in the staging folder. Returns the bytes downloaded.</summary>
internal delegate Task<long> RestoreFetcher(RestoreFileSelection selection, RestoreStagingFolder staging);

/// <summary>The files of a catalogued model, which are verified against the SHA-256 hashes in its manifest.</summary>
internal sealed class ModelRestoreSource(
    RestoreFileSelection selection, RestoreFetcher fetch,
    Func<ImmutableArray<ManifestFile>, string, Task<CommitProofResult?>> checkProof) : IRestoreSource
{
    private static readonly TimeSpan _pieceReadTimeout = TimeSpan.FromMinutes(2);

    public Hash256 Id => selection.Content.Entry.ModelId;

    public string Name => selection.Content.Entry.Model;

    public string TorrentName => selection.Content.Metainfo.Name;

    public ImmutableArray<ManifestFile> Files => selection.Files;

    public Task<long> FetchAsync(ImmutableArray<ManifestFile> files, RestoreStagingFolder staging) =>
        fetch(selection.Narrow(files), staging);

    public Task<ImmutableArray<FileVerificationResult>> VerifyAsync(
        ImmutableArray<ManifestFile> files, string folder, IProgress<FileHashProgress> progress,
        CancellationToken cancellation) => ManifestFileVerifier.VerifyAsync(folder, files, progress, cancellation);

    public CommandException CreateMismatchError(FileVerificationResult bad, RestoreStagingFolder staging) => new(
        CommandExitCode.VerificationFailed, ErrorCode.VerificationFailed,
        $"{Name}: {bad.Detail}, although every piece matches its hash in the .torrent; no files were restored, and " +
        $"the downloaded data is in {staging.Folder}");

    public Task<CommitProofResult?> CheckProofAsync(ImmutableArray<ManifestFile> files, string folder) =>
        checkProof(files, folder);

    public Task SalvageAsync(
        ImmutableArray<ManifestFile> files, string folder, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var damaged = new LocalPieceSource(folder, ModelDiskLayout.CreateWhole(selection.Content.Metainfo));
        var reader = new LocalPieceReader(selection.Content, [damaged], replica: null, _pieceReadTimeout);
        return new LocalPieceCopier(reader, selection.Narrow(files), staging, report).CopyAsync(cancellation);
    }
}
