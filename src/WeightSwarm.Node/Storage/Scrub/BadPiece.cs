using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>The ways in which a piece can fail verification.</summary>
public enum PieceFault
{
    /// <summary>The data is present but does not match its hash.</summary>
    HashMismatch,
    /// <summary>The piece is all zeros where data should be (a hole in a sparse file).</summary>
    Hole,
    /// <summary>The file ends before the piece does.</summary>
    Truncated,
    /// <summary>The file is missing.</summary>
    Missing,
    /// <summary>The path is not a regular file.</summary>
    NotAFile,
    /// <summary>A read failed with EIO or a file system error.</summary>
    Unreadable,
    /// <summary>Read access is denied.</summary>
    AccessDenied,

    /// <summary>The file could not be opened for lack of file descriptors; the piece may be intact.</summary>
    TooManyOpenFiles,
    /// <summary>The expected hash could not be read from the stored .torrent; the piece may be intact.</summary>
    NoHash,
}

/// <summary>
/// A piece that failed verification. <c>Piece</c> is its index in the model, <c>Path</c> is relative to the model's
/// folder, and <c>Detail</c> includes the full path.
/// </summary>
public sealed record BadPiece(int Piece, PieceFault Fault, string Path, string Detail)
{
    /// <summary>Whether the piece could not be checked for now, and may well be intact.</summary>
    public bool IsInconclusive => Fault is PieceFault.TooManyOpenFiles or PieceFault.NoHash;

    /// <summary>Returns the fault that corresponds to an error from opening or reading a file.</summary>
    internal static PieceFault Classify(Exception error) =>
        error is PieceHashesUnavailableException ? PieceFault.NoHash
        : Disk.Classify(error) == DiskError.Failing ? PieceFault.Unreadable
        : Disk.Classify(error) == DiskError.TooManyOpenFiles ? PieceFault.TooManyOpenFiles : PieceFault.AccessDenied;
}

/// <summary>
/// The result of verifying a model slice. <c>Bad</c> has the bad pieces so far, in order. If <c>IsComplete</c> is
/// set, the entire slice was read and every other piece is intact.
/// </summary>
public sealed record SliceVerificationResult(
    LocalModelKey Key, int Slice, ImmutableArray<BadPiece> Bad, bool IsComplete)
{
    /// <summary>
    /// The model's repair count (<see cref="StoredModel.Repairs"/>) before the read started, used to detect a
    /// stale result; null if the result is known to be current.
    /// </summary>
    internal int? Repairs { get; init; }

    /// <summary>
    /// The slice size, in pieces, that <see cref="Slice"/> refers to; null for the current size. The catalogue may
    /// change it during a verification.
    /// </summary>
    internal int? PiecesPerSlice { get; init; }
}
