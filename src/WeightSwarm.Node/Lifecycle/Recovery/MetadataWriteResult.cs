namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>The outcome of bringing a model's recovery folder up to date.</summary>
internal sealed class MetadataWriteResult
{
    /// <summary>The bytes needed by the files that did not fit; 0 if all were written.</summary>
    public long MissingBytes { get; set; }

    /// <summary>The estimated bytes of the <see cref="Awaited"/> files.</summary>
    public long AwaitedBytes { get; set; }

    /// <summary>The files that the folder needs, and that this node does not have yet.</summary>
    public List<Hash256> Awaited { get; } = [];

    /// <summary>The files that were missing or damaged.</summary>
    public List<BadFile> Bad { get; } = [];

    /// <summary>Why the folder could not be written; otherwise null.</summary>
    public string? Error { get; init; }
}
