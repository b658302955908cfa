using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>A request to add the folder or single file at an absolute path.</summary>
public sealed record AddModelRequest(string Path, AddOptions Options)
{
    /// <summary>Base URL from which the files can be downloaded by path; may be empty.</summary>
    public string Origin { get; init; } = "";

    /// <summary>Whether a name that is guessed from the path must be ignored, because nobody confirmed it.</summary>
    public bool IsNameUnconfirmed { get; init; }

    /// <summary>Whether the user did not name this model, so that it is published only if it is public.</summary>
    public bool IsUnnamed { get; init; }

    /// <summary>Where to look up an unnamed model; null if no server may be asked.</summary>
    public V1.HubEnvironment? Hub { get; init; }

    /// <summary>A local sign that the model is private, as a phrase to follow its name; may be empty.</summary>
    internal string PrivateReason { get; init; } = "";

    /// <summary>The requesting user, who must be able to read the files; null for a download.</summary>
    public UnixUser? Caller { get; init; }

    /// <summary>What the source of the files knows about them.</summary>
    internal FileProvenance Provenance { get; init; } = FileProvenance.OwnFolder;

    /// <summary>
    /// Runs a step that reads the files on another thread. Its duration depends on the model, so it has no limit, but
    /// it is abandoned once the download's disk counts as hung.
    /// </summary>
    /// <exception cref="VolumeNotRespondingException">The disk of the download hangs.</exception>
    internal Task<T> ReadAsync<T>(Func<T> read, CancellationToken cancellation) =>
        Provenance.Disk?.RunAsync(read, Disk.NoLimit) ?? Task.Run(read, cancellation);

    /// <inheritdoc cref="ReadAsync{T}"/>
    internal Task ReadAsync(Action read, CancellationToken cancellation) => ReadAsync(
        () =>
        {
            read();
            return true;
        },
        cancellation);
}
