using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Hubs;

/// <summary>
/// Reads a hub's files from this node's revisions of their repository. Data that is damaged or unreadable counts as
/// absent. Thread-safe, and blocks on the disks.
/// </summary>
internal sealed class LocalRepositoryFiles
{
    // For a small file the hub lists only a Git id, so each candidate of its size must be read.
    private const int MaxCandidates = 4;

    private readonly ContentAddressedStore _store;
    private readonly Func<HubFile, byte[]?> _findRecent;
    private readonly ILookup<Hash256, Copy> _byHash;
    private readonly ILookup<(string Path, long Bytes), Copy> _byPath;

    /// <summary>A file at an index of a replica's torrent, or without a replica, an attached one.</summary>
    private sealed record Copy(ManifestFile File, IReadOnlyReplica? Replica, int Index);

    public LocalRepositoryFiles(
        IEnumerable<CatalogueEntry> latestFirst, IReadOnlyReplicaTable table, ContentAddressedStore store,
        Func<HubFile, byte[]?> findRecent)
    {
        (_store, _findRecent) = (store, findRecent);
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
    public byte[]? Read(HubFile file)
    {
        if (_findRecent(file) is { } recent) return recent;
        if (file.Bytes > CommitAttachment.MaxFileBytes) return null;
        foreach (var copy in ListCandidates(file))
        {
            var bytes = new byte[file.Bytes];
            foreach (var (offset, block) in ReadBlocks(copy, 0, file.Bytes)) block.CopyTo(bytes.AsMemory((int)offset));
            if (IsContentOf(file, bytes)) return bytes;
        }
        return null;
    }

    /// <summary>
    /// Lists consecutive blocks of a file of any size, from <paramref name="start"/> up to <paramref name="end"/> or
    /// the first byte that this node lacks. A block is valid until the next. The caller must verify the whole file.
    /// </summary>
    public IEnumerable<(long Offset, ReadOnlyMemory<byte> Bytes)> ReadBlocks(HubFile file, long start, long end)
    {
        if (file.Sha256.Length == 0 || _findRecent(file) is not null)
        {
            if (Read(file) is { } bytes) yield return (start, bytes.AsMemory((int)start..(int)end));
            yield break;
        }
        foreach (var copy in ListCandidates(file))
            foreach (var block in ReadBlocks(copy, start, end))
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

    private IEnumerable<(long Offset, ReadOnlyMemory<byte> Bytes)> ReadBlocks(Copy copy, long start, long end)
    {
        if (start == end) yield break;
        if (copy.Replica is not { } replica)
        {
            if (_store.Read(copy.File.Sha256).Bytes is { } bytes)
                yield return (start, bytes.AsMemory((int)start..(int)end));
            yield break;
        }
        var (metainfo, length) = (replica.Content.Metainfo, replica.Entry.PieceLength);
        var buffer = new byte[Math.Min(length, copy.File.Bytes)];
        for (var offset = start / length * length; offset < end; offset += length)
        {
            var piece = buffer.AsMemory(0, (int)Math.Min(length, copy.File.Bytes - offset));
            if (!TryRead(replica, metainfo.Files[copy.Index].FirstPiece + (int)(offset / length), piece)) yield break;
            var from = Math.Max(start, offset);
            yield return (from, piece[(int)(from - offset)..(int)Math.Min(piece.Length, end - offset)]);
        }
    }

    private static bool TryRead(IReadOnlyReplica replica, int piece, Memory<byte> bytes)
    {
        var slice = replica.Entry.GetSliceIndex(piece);
        try
        {
            return replica.Held.Contains(slice)
                && replica.GetSource(slice).TryRead(replica.Content.Metainfo, piece, bytes);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return false;
        }
    }
}
