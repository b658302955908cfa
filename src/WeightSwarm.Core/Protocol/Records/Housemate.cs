using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>One node's statement about another with which it shares, or once shared, a home.</summary>
/// <param name="Node">The other node.</param>
/// <param name="Round">Odd after the two have met, and even after an owner has separated them. The higher of the two
/// nodes' rounds applies, so no clocks are compared.</param>
/// <param name="Place">Equal for the housemates that the author last met in the same place; 0 if unknown.</param>
public readonly record struct Housemate(NodeId Node, uint Round, ulong Place)
{
    /// <summary>The most statements in a node record.</summary>
    internal const int Max = 32;

    internal bool IsTogether => uint.IsOddInteger(Round);

    /// <summary>Decodes the statements in a node record, if there is one. Skips malformed ones.</summary>
    internal static IEnumerable<Housemate> ReadAll(V1.Node? author) => author is not { Housemates.Count: > 0 } ? []
        : author.Housemates.Take(Max).Where(mate => mate is { Node.Length: Hash256.Size, Round: < int.MaxValue })
            .Select(mate => new Housemate(new NodeId(new Hash256(mate.Node.Span)), mate.Round, mate.Place))
            .DistinctBy(mate => mate.Node);

    /// <summary>Returns an author's statement about a node; its round is 0 if there is none.</summary>
    internal static Housemate Find(V1.Node? author, NodeId node) =>
        ReadAll(author).FirstOrDefault(mate => mate.Node == node);

    /// <summary>Encodes statements. Places are renumbered, because a router's address reveals where it is.</summary>
    internal static IEnumerable<V1.Housemate> WriteAll(ImmutableArray<Housemate> mates)
    {
        var places = mates.Select(mate => mate.Place).Prepend(0UL).Distinct().ToList();
        return mates.Select(mate => new V1.Housemate
        {
            Node = ByteString.CopyFrom(mate.Node.Hash.ToArray()),
            Round = mate.Round,
            Place = (uint)places.IndexOf(mate.Place),
        });
    }
}
