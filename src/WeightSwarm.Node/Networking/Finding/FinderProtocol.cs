using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>The keys and limits on which both sides of a search by name agree. See docs/spec/finding.md.</summary>
public static class FinderProtocol
{
    /// <summary>The most entries in an answer.</summary>
    public const int MaxEntries = 16;

    /// <summary>The size of each chunk of a content but the last.</summary>
    public const int ChunkBytes = 16 << 10;

    /// <summary>Returns the 20-byte DHT key under which the holders of a repository announce themselves.</summary>
    public static byte[] GetDhtKey(string repository) =>
        Sha1.Compute(Encoding.UTF8.GetBytes($"weightswarm/name/1\0{repository.ToLowerInvariant()}"));
}
