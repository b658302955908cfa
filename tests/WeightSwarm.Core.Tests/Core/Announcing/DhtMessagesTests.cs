using System.Net;
using System.Text;
using WeightSwarm.Core.Announcing;

namespace WeightSwarm.Tests.Core.Announcing;

public sealed class DhtMessagesTests
{
    private const string Id = "ABCDEFGHIJKLMNOPQRST";

    [Fact]
    public void Queries_HaveTheirKeysInOrder()
    {
        var key = Encoding.ASCII.GetBytes(Id);

        Assert.Equal(
            $"d1:ad9:info_hash20:{Id}6:noseedi1ee1:q9:get_peerse",
            Encoding.ASCII.GetString(DhtMessages.EncodeGetPeers(key, isSeed: true)));
        Assert.Equal(
            $"d1:ad12:implied_porti1e9:info_hash20:{Id}4:porti6891e4:seedi1e5:token2:oke1:q13:announce_peere",
            Encoding.ASCII.GetString(DhtMessages.EncodeAnnounce(key, new(6891, IsImplied: true), true, "ok"u8)));
    }

    [Fact]
    public void Reply_KeepsOnlyWholeEntries_OfItsIPVersion()
    {
        var reply = Parse(
            $"d2:ip6:PQRS001:rd2:id20:{Id}5:nodes29:{Id}abcd00xyz5:token2:ok" +
            $"6:valuesl6:efgh002:noi1234e18:{Id[..18]}eee");

        Assert.Equal(0x4142434445464748UL, reply!.Id);
        Assert.Equal(new DhtNode(reply.Id, IPEndPoint.Parse("97.98.99.100:12336")), Assert.Single(reply.Nodes));
        Assert.Equal(IPEndPoint.Parse("101.102.103.104:12336"), Assert.Single(reply.Peers));
        Assert.Equal(IPEndPoint.Parse("80.81.82.83:12336"), reply.SeenAs);
        Assert.Equal("ok"u8, reply.Token.Span);
    }

    [Theory]
    [InlineData("")]
    [InlineData("i1e")]
    [InlineData("d1:r2:ide")]
    [InlineData("d1:rd2:id3:abcee")]
    [InlineData("d1:rd2:idi20eee")]
    public void MalformedReply_IsNull(string message) => Assert.Null(Parse(message));

    [Fact]
    public void HugeToken_IsNotSentBack() =>
        Assert.True(Parse($"d1:rd2:id20:{Id}5:token900:{new string('x', 900)}ee")!.Token.IsEmpty);

    private static DhtPeersReply? Parse(string message) =>
        DhtMessages.ParsePeersReply(Encoding.ASCII.GetBytes(message), isIPv6: false);
}
