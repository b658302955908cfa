using System.Collections;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Networking.Downloads;

/// <summary>
/// The saved progress of a download: the torrent's id, one bit per piece, and a checksum. The pieces themselves are not
/// synced to disk, so a download that relied on this file must verify its result.
/// </summary>
public sealed class VerifiedPieceFile(string path, Hash256 id)
{
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private bool[] _saved = [];

    /// <summary>Returns which pieces are verified; null if the file is missing, damaged or another torrent's.</summary>
    public bool[]? Load(int pieces)
    {
        const int Sum = Hash256.Size;
        var size = Sum + (pieces + 7) / 8 + Sum;
        if (DiskFiles.TryRead(path, size) is not { } bytes || bytes.Length != size) return null;
        if (new Hash256(bytes.AsSpan(0, Sum)) != id) return null;
        if (Hash256.Compute(bytes.AsSpan(..^Sum)) != new Hash256(bytes.AsSpan(size - Sum))) return null;
        return [.. Enumerable.Range(0, pieces).Select(new BitArray(bytes[Sum..^Sum]).Get)];
    }

    /// <summary>Saves which pieces are verified. They must have been written to their files.</summary>
    /// <exception cref="IOException">The disk is full or faulty.</exception>
    public void Save(bool[] verified)
    {
        var bits = new byte[(verified.Length + 7) / 8];
        new BitArray(verified).CopyTo(bits, 0);
        byte[] body = [.. id.ToArray(), .. bits];
        DiskFiles.WriteAtomically(path, [.. body, .. Hash256.Compute(body).ToArray()], Mode0640, replace: true);
        _saved = [.. verified];
    }

    /// <summary>Deletes the file, so that the downloaded data is hashed again.</summary>
    public void Delete()
    {
        _saved = [];
        DiskFiles.DeleteFile(path);
    }

    /// <summary>Whether this is what was saved last.</summary>
    internal bool IsCurrent(bool[] verified) => verified.AsSpan().SequenceEqual(_saved);
}
