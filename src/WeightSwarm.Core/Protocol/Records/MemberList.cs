using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>The members that a key has approved or blocked. It is published as up to eight records, or pages.</summary>
public sealed record MemberList(ImmutableSortedSet<NodeId> Approved, ImmutableSortedSet<NodeId> Blocked)
{
    /// <summary>The number of pages, which fits in one burst of a peer's rate limit.</summary>
    public const int Pages = 8;

    /// <summary>The most ids that fit in one page.</summary>
    public const int MaxPerPage = 450;

    /// <summary>Merges records of the kind <see cref="RecordKind.MemberList"/>. Only the founder can block.</summary>
    public static MemberList Read(IEnumerable<Record> records, NodeId founder)
    {
        var pages = records.Select(r => (r.Author, Body: RecordBodyCodec.ReadOrEmpty(r, V1.MemberList.Parser)))
            .ToList();
        return new MemberList(
            ReadIds(pages.SelectMany(page => page.Body.Approved)),
            ReadIds(pages.Where(page => page.Author == founder).SelectMany(page => page.Body.Blocked)));
    }

    /// <summary>Returns the page that lists a node, which is the subject of its record.</summary>
    public static byte GetPage(NodeId node) => (byte)(node.Hash.ToArray()[0] % Pages);

    /// <summary>Takes over other keys' approvals, as far as that leaves a third of each page free for blocks.</summary>
    public MemberList Inherit(IEnumerable<NodeId> approved) => this with
    {
        Approved = Approved.Union(approved.Except(Approved).GroupBy(GetPage)
            .SelectMany(page => page.Take(2 * MaxPerPage / 3 - Count(page.Key)))),
    };

    /// <summary>Counts the ids on a page.</summary>
    public int Count(byte page) => Approved.Concat(Blocked).Count(node => GetPage(node) == page);

    /// <summary>Encodes a page.</summary>
    public V1.MemberList Write(byte page) =>
        new() { Approved = { WriteIds(Approved, page) }, Blocked = { WriteIds(Blocked, page) } };

    private static ImmutableSortedSet<NodeId> ReadIds(IEnumerable<ByteString> ids) =>
        [.. ids.Where(id => id.Length == Hash256.Size).Select(id => new NodeId(new Hash256(id.Span)))];

    private static IEnumerable<ByteString> WriteIds(IEnumerable<NodeId> ids, byte page) =>
        ids.Where(id => GetPage(id) == page).Select(id => ByteString.CopyFrom(id.Hash.ToArray()));
}
