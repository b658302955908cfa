using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>The folder in which a commit is collected from strangers: a user's, or a download job's.</summary>
public interface ICommitTarget
{
    /// <summary>The folder of the proved files, at their paths in the commit. It may not exist yet.</summary>
    string Folder { get; }

    /// <summary>A folder on the same volume for unproved data, which the next run finds again.</summary>
    string StagingFolder { get; }

    /// <summary>Checks that files that are about to arrive fit, counting what is staged.</summary>
    /// <exception cref="CommandException">They do not fit.</exception>
    Task ReserveAsync(ImmutableArray<ManifestFile> files, CancellationToken cancellation);

    /// <summary>Moves a proved file durably from its path below <paramref name="root"/> into the folder.</summary>
    Task KeepAsync(ManifestFile file, string root, CancellationToken cancellation);

    /// <summary>Deals with something at a path of the commit that is not the commit's file, or throws.</summary>
    void ResolveConflict(string path);

    /// <summary>Receives the progress about every second or more often. An exception ends the download.</summary>
    void Report(CommitProgress progress);
}

/// <summary>The steps of a download from strangers, which may repeat.</summary>
public enum CommitPhase
{
    /// <summary>The first search for holders.</summary>
    Searching,

    /// <summary>Files on the disk are being hashed.</summary>
    Verifying,

    /// <summary>A copy is being downloaded.</summary>
    Fetching,

    /// <summary>Nothing arrives, and holders are searched for again.</summary>
    Waiting,
}

/// <summary>The progress of a whole commit. <c>File</c> is the first file that is waited for, or empty.</summary>
public sealed record CommitProgress(
    CommitPhase Phase, long Bytes, long TotalBytes, int Peers, long BytesPerSecond, string File);
