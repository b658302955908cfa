using WeightSwarm.Node.Reading;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Receives the pieces of a restore that the daemon does not write to files, and must check each file's SHA-256. Calls
/// do not overlap.
/// </summary>
internal interface IPieceSink
{
    /// <summary>Whether the pieces must arrive in ascending order.</summary>
    bool NeedsOrder { get; }

    /// <summary>Where the pieces are kept after a failure, for messages; null if they are not kept.</summary>
    string? StagingFolder { get; }

    /// <summary>Takes a verified piece, whose bytes are valid until the task completes.</summary>
    Task WriteAsync(Piece piece, CancellationToken cancellation);

    /// <summary>Takes the state of the download, several times a second while there is one.</summary>
    Task ReportAsync(FetchStatus status, CancellationToken cancellation);
}
