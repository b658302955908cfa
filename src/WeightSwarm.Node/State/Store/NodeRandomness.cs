using System.Security.Cryptography;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The source of the random values that decide which node fetches or audits what: keys, and the core's seed. They come
/// from the system, unless a test has set <see cref="TestOptions.Seed"/>. Thread-safe.
/// </summary>
public sealed class NodeRandomness(DaemonOptions options)
{
    private int _draws;

    /// <summary>Returns 32 new bytes.</summary>
    internal byte[] Draw() => options.Test.Seed.IsEmpty
        ? RandomNumberGenerator.GetBytes(HMACSHA256.HashSizeInBytes)
        : HMACSHA256.HashData(options.Test.Seed.Span, BitConverter.GetBytes(Interlocked.Increment(ref _draws)));

    internal NodeKey GenerateKey() => options.Test.Seed.IsEmpty ? NodeKey.Generate() : NodeKey.FromSecret(Draw());
}
