using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Transfer;

/// <summary>Moves the bytes of a stranger's copy into a staging folder. Proves nothing.</summary>
public interface ICopyTransfer
{
    /// <summary>
    /// Downloads files, small ones first, and returns when each has been handed over. It waits for data until it is
    /// cancelled. Unfinished files stay staged, and any copy's transfer reuses those pieces that match its own hashes.
    /// </summary>
    /// <exception cref="CommandException">With <c>NoMetainfo</c>, the holder did not send its metadata or a small
    /// file. With <c>VerificationFailed</c>, its torrent is invalid. Any other is a fault of this machine.</exception>
    Task RunAsync(CopyRequest request, CancellationToken cancellation);
}

/// <summary>The files to take from one copy.</summary>
/// <param name="Copy">The copy whose holder supplies the metadata and the attached files.</param>
/// <param name="Files">Files of its list, which may be in its torrent, attached or empty.</param>
/// <param name="StagingFolder">The same for every copy of the commit. Only transfers know its layout.</param>
public sealed record CopyRequest(FoundCopy Copy, ImmutableArray<ManifestFile> Files, string StagingFolder)
{
    /// <summary>Lists the known copies with the same torrent, to which later searches add. Thread-safe.</summary>
    public required Func<IReadOnlyList<FoundCopy>> ListSources { get; init; }

    /// <summary>
    /// Receives each complete file and the folder below which it has its path, one at a time, while the download goes
    /// on. It moves or deletes the file. An exception ends the transfer, which passes it on.
    /// </summary>
    public required Func<ManifestFile, string, CancellationToken, Task> OnArrived { get; init; }

    /// <summary>Receives the status at least every second while a torrent runs, and after an attached file.</summary>
    public required Action<TransferStatus> Report { get; init; }
}

/// <summary>The state of one transfer.</summary>
/// <param name="DoneBytes">The bytes of the requested files that are staged or handed over.</param>
/// <param name="ReceivedBytes">The payload received by this transfer, including discarded data.</param>
/// <param name="IsChecking">Whether staged data is being hashed, so that nothing can arrive.</param>
/// <param name="Peers">The connected peers and gateways.</param>
/// <param name="BytesPerSecond">The download rate.</param>
public sealed record TransferStatus(
    long DoneBytes, long ReceivedBytes, bool IsChecking, int Peers, long BytesPerSecond);
