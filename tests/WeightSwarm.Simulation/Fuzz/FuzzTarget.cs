namespace WeightSwarm.Simulation.Fuzz;

/// <summary>One parser, or one chain of them, that reads what anybody may send.</summary>
/// <param name="Name">For people and the command line.</param>
/// <param name="Samples">Inputs that it accepts.</param>
/// <param name="Read">Reads an input; true when it was accepted. Must not throw.</param>
internal sealed record FuzzTarget(string Name, IReadOnlyList<byte[]> Samples, Func<byte[], bool> Read)
{
    /// <summary>Texts that the mutator inserts, because random bytes would rarely form them.</summary>
    public IReadOnlyList<string> Tokens { get; init; } = [];

    /// <summary>The most bytes that one input may allocate.</summary>
    public long MaxAllocatedBytes { get; init; } = 8 << 20;
}

/// <summary>Every signature is right: what lies behind the check is what is to be reached.</summary>
internal sealed class GullibleVerifier : Core.Common.Identity.ISignatureVerifier
{
    public bool Verify(ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) => true;
}
