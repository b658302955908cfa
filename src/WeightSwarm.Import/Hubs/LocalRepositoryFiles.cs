using System.Runtime.CompilerServices;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Import.Hubs;

/// <summary>
/// Reads a hub's files from this node's revisions of their repository. Data that is damaged or unreadable counts as
/// absent. Thread-safe.
/// </summary>
internal sealed class LocalRepositoryFiles
{
    // For a small file the hub lists only a Git id, so each candidate of its size must be read.
    private const int MaxCandidates = 4;

    private readonly ContentAddressedStore _store;
    private readonly OwnDisks _disks;
    private readonly Func<HubFile, byte[]?> _findRecent;
    private readonly ILookup<Hash256, Copy> _byHash;
    private readonly ILookup<(string Path, long Bytes), Copy> _byPath;

    /// <summary>A file at an index of a replica's torrent, or without a replica, an attached one.</summary>
    private sealed record Copy(ManifestFile File, IReadOnlyReplica? Replica, int Index);

    public LocalRepositoryFiles(
        IEnumerable<CatalogueEntry> latestFirst, IReadOnlyReplicaTable table, ContentAddressedStore store,
        OwnDisks disks, Func<HubFile, byte[]?> findRecent)
    {
        (_store, _disks, _findRecent) = (store, disks, findRecent);
        List<Copy> copies = [];
        foreach (var entry in latestFirst)
        {
            var attached = entry.Attachments.Reverse().Take(MaxCandidates)
                .SelectMany(commit => store.Attachments.ReadManifest(entry, commit)?.Files ?? []).Distinct()
                .Where(file => store.GetSize(file.Sha256) == file.Bytes);
            copies.AddRange(attached.Select(file => new Copy(file, Replica: null, Index: 0)));
            if (table.Find(entry.ModelId) is { } replica)
                copies.AddRange(replica.Content.Manifest.Files.Select((file, index) => new Copy(file, replica, index)));
        }
        _byHash = copies.ToLookup(copy => copy.File.Sha256);
        _byPath = copies.ToLookup(copy => (copy.File.Path, copy.File.Bytes));
    }

    /// <summary>Whether bytes have the size and hash that a hub lists; false if it lists no hash.</summary>
    public static bool IsContentOf(HubFile file, ReadOnlySpan<byte> bytes) => bytes.Length == file.Bytes
        && (file.Sha256.Length > 0 ? file.Sha256 == $"{Hash256.Compute(bytes)}"
            : file.GitId == GitObject.ComputeId("blob", bytes));

    /// <summary>Returns a small file's verified content, or null.</summary>
    public async Task<byte[]?> ReadAsync(HubFile file, CancellationToken cancellation)
    {
        if (_findRecent(file) is { } recent) return recent;
        if (file.Bytes > CommitAttachment.MaxFileBytes) return null;
        foreach (var copy in ListCandidates(file))
        {
            var bytes = new byte[file.Bytes];
            await foreach (var (offset, block) in ReadBlocksAsync(copy, 0, file.Bytes, cancellation))
                block.CopyTo(bytes.AsMemory((int)offset));
            if (IsContentOf(file, bytes)) return bytes;
        }
        return null;
    }

    /// <summary>
    /// Lists consecutive blocks of a file of any size, from <paramref name="start"/> up to <paramref name="end"/> or
    /// the first byte that this node lacks. A block is valid until the next. The caller must verify the whole file.
    /// </summary>
    public async IAsyncEnumerable<(long Offset, ReadOnlyMemory<byte> Bytes)> ReadBlocksAsync(
        HubFile file, long start, long end, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (file.Sha256.Length == 0 || _findRecent(file) is not null)
        {
            if (await ReadAsync(file, cancellation) is { } bytes)
                yield return (start, bytes.AsMemory((int)start..(int)end));
            yield break;
        }
        foreach (var copy in ListCandidates(file))
            await foreach (var block in ReadBlocksAsync(copy, start, end, cancellation))
            {
                yield return block;
                start += block.Bytes.Length;
            }
    }

    private IEnumerable<Copy> ListCandidates(HubFile file)
    {
        var copies = Hash256.TryParseHex(file.Sha256, out var hash) ? _byHash[hash] : _byPath[(file.Path, file.Bytes)];
        return copies.Where(copy => copy.File.Bytes == file.Bytes).Take(MaxCandidates);
    }

    private async IAsyncEnumerable<(long Offset, ReadOnlyMemory<byte> Bytes)> ReadBlocksAsync(
        Copy copy, long start, long end, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (start == end) yield break;
        if (copy.Replica is not { } replica)
        {
            if (_store.Read(copy.File.Sha256).Bytes is { } bytes)
                yield return (start, bytes.AsMemory((int)start..(int)end));
            yield break;
        }
        var (first, length) = (replica.Content.Metainfo.Files[copy.Index].FirstPiece, replica.Entry.PieceLength);
        var pieces = Enumerable.Sequence(first + (int)(start / length), first + (int)((end - 1) / length), 1);
        await foreach (var (piece, bytes) in _disks.Open(replica.Content).ReadAsync(pieces, cancellation))
        {
            if (bytes.IsEmpty) yield break;
            var offset = (piece - first) * length;
            var from = Math.Max(start, offset);
            yield return (from, bytes[(int)(from - offset)..(int)Math.Min(bytes.Length, end - offset)]);
        }
    }
}
