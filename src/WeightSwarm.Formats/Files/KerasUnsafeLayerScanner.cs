namespace WeightSwarm.Formats.Files;

/// <summary>
/// Scans saved Keras models for layers that run code on load: Lambda, whose config holds Python bytecode, and
/// TorchModuleWrapper, whose config holds a pickle. It is a plain search for the class names, so it can give false
/// positives but cannot be misled by the surrounding structure.
/// </summary>
public sealed class KerasUnsafeLayerScanner(string file, long searchedBytes) : StreamingFileParser(file, 1 << 10)
{
    private const int Overlap = 20;

    /// <summary>Whether a Lambda layer was found.</summary>
    public bool HasLambda { get; private set; }
    /// <summary>Whether a pickled torch module was found.</summary>
    public bool HasTorchModule { get; private set; }

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        HasLambda |= window.IndexOf("\"Lambda\""u8) >= 0;
        HasTorchModule |= window.IndexOf("TorchModuleWrapper\""u8) >= 0;
        if ((HasLambda && HasTorchModule) || Position >= searchedBytes) Complete();
        return Math.Max(window.Length - Overlap, 0);
    }

    /// <inheritdoc/>
    protected override void OnEndOfFile() => Complete();
}
