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

    /// <summary>
    /// Returns the id for output that people may pass on. A private network's id is its only secret, so this returns
    /// just the first ten characters, which tell networks apart but let nobody in.
    /// </summary>
    public string Show(bool isPrivate) => isPrivate ? new NodeId(Hash).ShortId : ToString();

    /// <summary>Returns 52 lower-case base32 characters.</summary>
    public override string ToString() => Base32.Encode(Hash.ToArray());
}
