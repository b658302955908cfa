using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Common.Identity;

/// <summary>The id of a node or other key: SHA-256 of its SubjectPublicKeyInfo, as 52 base32 characters.</summary>
public readonly record struct NodeId(Hash256 Hash) : IComparable<NodeId>
{
    /// <summary>Minimum length of an id prefix that the CLI accepts, in characters.</summary>
    public const int MinPrefixLength = 8;

    /// <summary>Computes the id of a public key.</summary>
    public static NodeId FromPublicKey(ReadOnlySpan<byte> subjectPublicKeyInfo) =>
        new(Hash256.Compute(subjectPublicKeyInfo));

    /// <summary>Parses the full base32 form.</summary>
    public static bool TryParse(string text, out NodeId id)
    {
        id = default;
        if (!Base32.TryDecode(text, out var bytes) || !Hash256.TryRead(bytes, out var hash)) return false;
        id = new NodeId(hash);
        return true;
    }

    /// <inheritdoc/>
    public int CompareTo(NodeId other) => Hash.CompareTo(other.Hash);

    /// <summary>The first ten characters, enough for people to tell nodes apart.</summary>
    public string ShortId => ToString()[..10];

    /// <summary>Returns 52 lower-case base32 characters.</summary>
    public override string ToString() => Base32.Encode(Hash.ToArray());
}
