namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// Looks in what Keras saves for layers that run code when they are loaded: Lambda, whose settings hold Python's
/// bytecode, and TorchModuleWrapper, whose settings hold a pickle. A plain search for the classes' names, so it may cry
/// wolf, and is not led astray by the form around them.
/// </summary>
public sealed class KerasSettingsParser(string file, long searchedBytes) : ChunkParser(file, 1 << 10)
{
    private const int Overlap = 20;

    /// <summary>There is a Lambda layer.</summary>
    public bool HasLambda { get; private set; }
    /// <summary>There is a module of torch in a pickle.</summary>
    public bool HasTorchModule { get; private set; }

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        HasLambda |= window.IndexOf("\"Lambda\""u8) >= 0;
        HasTorchModule |= window.IndexOf("TorchModuleWrapper\""u8) >= 0;
        if (HasLambda && HasTorchModule || Position >= searchedBytes) Done();
        return Math.Max(window.Length - Overlap, 0);
    }

    /// <inheritdoc/>
    protected override void Ended() => Done();
}
