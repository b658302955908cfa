using System.Security.Cryptography;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Reading;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Reads every file of a commit, and checks it as a restore would: against the manifest and the commit proof. It writes
/// no files, so a model of any size can be tested.
/// </summary>
public sealed class CommitReadTest(
    RestoreMetadataSource metadata, RestorePieceFetcher fetcher, ModelReaderFactory readers,
    AttachmentFetcher attachments, CommitProofProvider proofs)
{
    // Each file is read in order, and so from few nodes at a time.
    private const int ParallelFiles = 4;

    /// <summary>Returns a warning about the commit proof or a Git LFS pointer; empty if there is none.</summary>
    /// <exception cref="CommandException">Data is missing or corrupt, or contradicts the proof.</exception>
    internal async Task<string> RunAsync(
        ModelCommit commit, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        var content = await metadata.LocateAsync(commit, report, cancellation);
        var (policy, proof) = (new CommitProofPolicy(), await metadata.CheckCommitProofAsync(content, cancellation));
        if (proof is not null) policy.Enforce(commit, proof);
        var matches = proof?.Proof?.Chain.Files.ToDictionary(match => match.File) ?? [];
        var indexes = content.Manifest.Files.Index().ToDictionary(file => file.Item, file => file.Index);
        var (progress, warning) = (new Progress(commit.Bytes, report), proof?.Problem ?? "");

        // A test checks what would survive the loss of the origin.
        await using var reader = readers.Create(usesOrigin: false);
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelFiles, CancellationToken = cancellation };
        await Parallel.ForEachAsync(content.CommitManifest.Files.Where(file => file.Bytes > 0), options, TestAsync);
        return warning;

        async ValueTask TestAsync(ManifestFile file, CancellationToken token)
        {
            var match = matches.GetValueOrDefault(file);
            using var check = new FileCheck(file, match, progress);
            if (indexes.TryGetValue(file, out var index))
            {
                var layout = content.Metainfo.Files[index];
                await fetcher.ReadAsync(
                    reader, content, [.. Enumerable.Range(layout.FirstPiece, layout.Pieces)], check, token);
            }
            else check.Append(await attachments.ReadAsync(commit.ModelId, new(file.Sha256, file.Bytes), token)
                ?? throw ModelRestoreSource.CreateUnavailableError(commit.Entry, $"'{file.Path}'"));

            var status = check.Finish() ?? throw new CommandException(
                ErrorCode.VerificationFailed,
                $"{commit.Model}: '{file.Path}' does not have its catalogued SHA-256, although every piece matches " +
                "its hash in the .torrent");
            if (status == CommitFileStatus.LfsPointer) warning = GitCommitFileVerifier.DescribeLfsPointer(file);
            if (status != CommitFileStatus.Mismatch) return;
            proofs.Record(commit, match!, status);
            throw new CommandException(
                ErrorCode.VerificationFailed, policy.DescribeRefusal(commit, match!.DescribeMismatch()));
        }
    }

    /// <summary>Adds up the progress of the files that are being read. Thread-safe.</summary>
    private sealed class Progress(long totalBytes, Action<RestoreProgress> report)
    {
        private readonly Lock _lock = new();
        private FetchStatus? _download;
        private long _doneBytes;

        public void Advance(string file, long bytes, FetchStatus? download = null)
        {
            lock (_lock)
            {
                _download = download ?? _download;
                report(new RestoreProgress(
                    _download is null ? RestorePhase.Verifying : RestorePhase.Fetching, _doneBytes += bytes, totalBytes,
                    _download?.Peers ?? 0, _download?.BytesPerSecond ?? 0, file));
            }
        }
    }

    private sealed class FileCheck(ManifestFile file, CommitFileMatch? match, Progress progress)
        : IPieceSink, IDisposable
    {
        private readonly IncrementalHash _sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

        // The commit names a Git LFS file by its SHA-256.
        private readonly CommitFileCheck? _commit = match is { IsPointer: false } ? new(match) : null;
        private bool _isLfsPointer;

        public bool NeedsOrder => true;

        public string? StagingFolder => null;

        public Task WriteAsync(Piece piece, CancellationToken cancellation)
        {
            Append(piece.Bytes.Span);
            return Task.CompletedTask;
        }

        public Task ReportAsync(FetchStatus status, CancellationToken cancellation)
        {
            progress.Advance(file.Path, 0, status);
            return Task.CompletedTask;
        }

        public void Append(ReadOnlySpan<byte> bytes)
        {
            _sha256.AppendData(bytes);
            _commit?.Append(bytes);
            if (file.Bytes <= GitObject.MaxLfsPointerBytes) _isLfsPointer = GitObject.IsLfsPointer(bytes.ToArray());
            progress.Advance(file.Path, bytes.Length);
        }

        /// <summary>Returns how the file relates to its commit; null if it contradicts the manifest.</summary>
        public CommitFileStatus? Finish()
        {
            if (new Hash256(_sha256.GetHashAndReset()) != file.Sha256) return null;
            return _commit?.Finish() ?? (_isLfsPointer ? CommitFileStatus.LfsPointer : CommitFileStatus.Verified);
        }

        public void Dispose()
        {
            _sha256.Dispose();
            _commit?.Dispose();
        }
    }
}
