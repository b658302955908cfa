namespace WeightSwarm.Simulation.Fuzz;

/// <summary>A parser, or chain of parsers, for untrusted input.</summary>
/// <param name="Name">The name in reports and on the command line.</param>
/// <param name="Samples">Valid inputs.</param>
/// <param name="Read">Parses an input and returns whether it was accepted. Must not throw.</param>
internal sealed record FuzzTarget(string Name, IReadOnlyList<byte[]> Samples, Func<byte[], bool> Read)
{
    /// <summary>Texts that the mutator inserts, because random bytes would rarely form them.</summary>
    public IReadOnlyList<string> Tokens { get; init; } = [];

    /// <summary>Maximum number of bytes that one input may allocate.</summary>
    public long MaxAllocatedBytes { get; init; } = 8 << 20;
}

/// <summary>Accepts every signature, so that fuzzing reaches the code behind the check.</summary>
internal sealed class AcceptAllVerifier : Core.Common.Identity.ISignatureVerifier
{
    public bool Verify(ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) => true;
}
