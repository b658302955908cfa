namespace WeightSwarm.Node.State.Store;

/// <summary>Replaces the files that a <see cref="ContentAddressedStore"/> has lost. Thread-safe.</summary>
internal interface IContentFallback
{
    /// <summary>
    /// Finds another copy of a file, stores it if it can, and returns its verified bytes; null if there is none.
    /// </summary>
    /// <param name="hash">The file's SHA-256.</param>
    /// <param name="needsFile">Whether the bytes are of no use to the caller unless they can be stored.</param>
    byte[]? Recover(Hash256 hash, bool needsFile);

    /// <summary>Allows another search for a file that could not be recovered, or for all if it is null.</summary>
    void Retry(Hash256? hash);
}
