using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Common.Identity;

/// <summary>A network's id: the SHA-256 of its founder's SubjectPublicKeyInfo, shown as 52 base32 characters.</summary>
public readonly record struct NetworkId(Hash256 Hash)
{
    /// <summary>Parses the full base32 form.</summary>
    public static bool TryParse(string text, out NetworkId id)
    {
        var parsed = NodeId.TryParse(text, out var node);
        id = new NetworkId(node.Hash);
        return parsed;
    }

    /// <summary>Returns 52 lower-case base32 characters.</summary>
    public override string ToString() => Base32.Encode(Hash.ToArray());
}
