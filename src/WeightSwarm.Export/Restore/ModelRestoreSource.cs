using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>Puts every piece of the selected files in the staging folder. Returns the bytes downloaded.</summary>
public delegate Task<long> RestoreFetcher(RestoreFileSelection selection, RestoreStagingFolder staging);

/// <summary>Reads a manifest, proof or file of an attached commit; null if it is unavailable.</summary>
public delegate Task<byte[]?> AttachedReader(AttachedContent content);

/// <summary>The files of a catalogued model, which are verified against the SHA-256 hashes in its manifest.</summary>
public sealed class ModelRestoreSource(
    RestoreFileSelection selection, RestoreFetcher fetch, AttachedReader read, CommitProofPolicy policy,
    Func<ImmutableArray<ManifestFile>, Func<ManifestFile, string?>, Task<CommitProofResult?>> checkProof)
    : IRestoreSource
{
    /// <inheritdoc/>
    public Hash256 Id => selection.Content.Entry.ModelId;

    /// <inheritdoc/>
    public string Name => selection.Content.Entry.Model;

    /// <inheritdoc/>
    public string TorrentName => selection.Content.Metainfo.Name;

    /// <inheritdoc/>
    public ImmutableArray<ManifestFile> Files => selection.Files.AddRange(selection.Attached);

    /// <inheritdoc/>
    public async Task<long> FetchAsync(ImmutableArray<ManifestFile> files, RestoreStagingFolder staging)
    {
        var inTorrent = selection.Narrow(files);
        // All commits share the staging folder, so that a new one does not restart a long download.
        foreach (var file in inTorrent.Files.Where(file => FileChangeStamp.Read(GetPath(file))?.Bytes > file.Bytes))
            File.Delete(GetPath(file));
        var fetchedBytes = inTorrent.Bytes > 0 ? await fetch(inTorrent, staging) : 0;
        foreach (var file in selection.Attached.Intersect(files))
        {
            var bytes = file.Bytes == 0 ? [] : await read(new(file.Sha256, file.Bytes));
            Directory.CreateDirectory(Path.GetDirectoryName(GetPath(file))!);
            await File.WriteAllBytesAsync(
                GetPath(file), bytes ?? throw CreateUnavailableError(selection.Content.Entry, $"'{file.Path}'"));
        }
        return fetchedBytes;

        string GetPath(ManifestFile file) => Path.Combine(staging.Files, TorrentName, file.Path);
    }

    /// <summary>Creates the error for something that a commit attached to an entry needs.</summary>
    public static CommandException CreateUnavailableError(CatalogueEntry entry, string what) => new(
        ErrorCode.Incomplete, $"{what} of this commit is unavailable; {entry.ShortName} has the same weights");

    /// <inheritdoc/>
    public Task<ImmutableArray<FileVerificationResult>> VerifyAsync(
        ImmutableArray<ManifestFile> files, string folder, IProgress<FileHashProgress> progress,
        CancellationToken cancellation) => ManifestFileVerifier.VerifyAsync(folder, files, progress, cancellation);

    /// <inheritdoc/>
    public CommandException CreateMismatchError(FileVerificationResult bad, RestoreStagingFolder staging) => new(
        ErrorCode.VerificationFailed,
        $"{Name}: {bad.Detail}, although every piece matches its hash in the .torrent; no files were restored, and " +
        $"the downloaded data is in {staging.Folder}");

    /// <inheritdoc/>
    public async Task<CommitProofResult?> CheckProofAsync(
        ImmutableArray<ManifestFile> files, Func<ManifestFile, string?> getPath)
    {
        var result = await checkProof(files, getPath);
        if (result is not null) policy.Enforce(selection.Commit, result);
        return result;
    }

    /// <inheritdoc/>
    public Task SalvageAsync(
        ImmutableArray<ManifestFile> files, string folder, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var damaged = new LocalPieceSource(folder, ModelDiskLayout.CreateWhole(selection.Content.Metainfo));
        var reader = new ModelDisks(selection.Content.Metainfo, [damaged]);
        return new LocalPieceCopier(reader, selection.Narrow(files), staging, report).CopyAsync(cancellation);
    }
}
