using System.Buffers;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Anywhere.Transfer;

/// <summary>
/// An unfinished file in an engine's folder, with its saved progress. That progress only postpones hashing: pieces that
/// it omits are found on the disk, and those that it lists are checked once, when the file is complete. Arrays named
/// <c>verified</c> cover all pieces of the torrent.
/// </summary>
internal sealed class StagedFile(
    ManifestFile file, Metainfo metainfo, MetainfoFileEntry entry, string root, string versionFolder)
{
    // Progress is saved in units of the smallest piece length that a node chooses, so that any torrent can use it.
    private const long UnitBytes = 1 << 20;
    private const int ProbeBytes = 4096;

    private readonly VerifiedPieceFile _progress = new(Path.Combine(versionFolder, "progress"), file.PiecesRoot);
    private readonly List<int> _uncheckedPieces = [];
    private bool[] _savedUnits = [];

    public ManifestFile File => file;

    /// <summary>The folder below which the file has its path.</summary>
    public string Root => root;

    public IEnumerable<int> Pieces => Enumerable.Range(entry.FirstPiece, entry.Pieces);

    /// <summary>Whether some pieces count as verified only because the saved progress lists them.</summary>
    public bool HasUncheckedPieces => _uncheckedPieces.Count > 0;

    private string FullPath => Path.Combine(root, file.Path);

    private int Units => (int)PieceLength.CountPieces(file.Bytes, UnitBytes);

    public bool IsComplete(bool[] verified) => !verified.AsSpan(entry.FirstPiece, entry.Pieces).Contains(false);

    /// <summary>Marks the pieces that are staged. Calls <paramref name="onPiece"/> before it reads one.</summary>
    public void FindPieces(bool[] verified, Action onPiece)
    {
        _uncheckedPieces.Clear();
        if (DiskFiles.ReadStamp(FullPath) is not { Bytes: var length })
        {
            DeleteProgress();
            return;
        }

        _savedUnits = _progress.Load(Units) ?? new bool[Units];
        var present = Pieces.TakeWhile(piece => GetOffset(piece) + metainfo.GetPieceBytes(piece) <= length).ToList();
        _uncheckedPieces.AddRange(present.Where(
            piece => IsCovered(_savedUnits, UnitBytes, GetOffset(piece), metainfo.PieceLength)));
        foreach (var piece in _uncheckedPieces) verified[piece] = true;
        try
        {
            foreach (var piece in present.Except(_uncheckedPieces))
            {
                onPiece();
                verified[piece] = StartsWithData(piece) && IsIntact(piece);
            }
        }
        finally
        {
            SaveProgress(verified);
        }
    }

    /// <summary>Saves the progress if it has changed, so that a waiting download lets its disk sleep.</summary>
    public void SaveProgress(bool[] verified)
    {
        var pieces = verified.AsSpan(entry.FirstPiece, entry.Pieces);
        var isWorthSaving = Units > 1 && pieces.Contains(true);
        if (!isWorthSaving) return;
        var units = new bool[Units];
        for (var unit = 0; unit < units.Length; unit++)
            units[unit] = IsCovered(pieces, metainfo.PieceLength, unit * UnitBytes, UnitBytes);
        if (units.AsSpan().SequenceEqual(_savedUnits)) return;
        DiskFiles.CreateFolder(versionFolder);
        _progress.Save(units);
        _savedUnits = units;
    }

    /// <summary>
    /// Flushes a complete file. Returns false and forgets the saved progress if that was wrong, as it can be after a
    /// system crash, so that the holder is not blamed for the file.
    /// </summary>
    public bool TryFinish(CancellationToken cancellation)
    {
        foreach (var piece in _uncheckedPieces)
        {
            cancellation.ThrowIfCancellationRequested();
            if (IsIntact(piece)) continue;
            DeleteProgress();
            return false;
        }
        // A large file may take longer than the timeout of a single write.
        return DiskFiles.Read(FullPath, Flush, Disk.NoLimit);

        bool Flush()
        {
            DiskFiles.FlushFile(FullPath);
            return true;
        }
    }

    public void DeleteProgress()
    {
        _savedUnits = [];
        ScratchFiles.DeleteFolder(versionFolder);
    }

    /// <summary>Whether every block that overlaps a range of the file is marked.</summary>
    private bool IsCovered(ReadOnlySpan<bool> blocks, long blockBytes, long offset, long bytes)
    {
        var first = (int)(offset / blockBytes);
        var end = (int)PieceLength.CountPieces(Math.Min(offset + bytes, file.Bytes), blockBytes);
        return !blocks[first..end].Contains(false);
    }

    // exFAT reports no holes, and hashing the unwritten part of a large file would take hours. At worst, a piece that
    // really starts with zeros is fetched again.
    private bool StartsWithData(int piece)
    {
        var start = new byte[Math.Min(ProbeBytes, metainfo.GetPieceBytes(piece))];
        return TryRead(piece, start) && start.AsSpan().ContainsAnyExcept((byte)0);
    }

    private bool IsIntact(int piece)
    {
        var length = (int)metainfo.GetPieceBytes(piece);
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        var isIntact = TryRead(piece, buffer.AsMemory(0, length))
            && PieceHashCheck.IsIntact(metainfo, piece, buffer.AsSpan(0, length));
        // Not returned after an exception, because a read that has timed out may still fill it.
        ArrayPool<byte>.Shared.Return(buffer);
        return isIntact;
    }

    private bool TryRead(int piece, Memory<byte> bytes)
    {
        var isFilled = false;
        DiskFiles.Use(
            FullPath, FileMode.Open, FileAccess.Read,
            handle => isFilled = LocalPieceSource.TryFill(handle, GetOffset(piece), bytes.Span));
        return isFilled;
    }

    private long GetOffset(int piece) => (piece - entry.FirstPiece) * metainfo.PieceLength;
}
