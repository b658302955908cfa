using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Platform.Runtime;

public sealed class NodeIdPrefixResolverTests
{
    // The first two share 16 characters.
    private static readonly NodeId _one = CreateNodeId(1, 2), _similar = CreateNodeId(1, 3),
        _other = CreateNodeId(200, 200);

    [Fact]
    public void Find_UniquePrefix_ReturnsNode()
    {
        var id = _other.ToString();
        foreach (var text in new[] { id, id[..8], id[..8].ToUpperInvariant(), $" {id[..12]}… " })
            Assert.Equal(_other, Find(text));
        Assert.Equal(_one, Find(_one.ToString()));
    }

    [Fact]
    public void Find_AmbiguousPrefix_ListsDistinguishableCandidates()
    {
        var error = Assert.Throws<CommandException>(() => Find(_one.ToString()[..10]));
        Assert.Equal((ExitCode.Usage, "ambiguous"), (error.ExitCode, error.Code.ToName()));
        var candidates = error.Message.Split(" ambiguous and matches ")[1].Split(';')[0].Split(", ");
        Assert.Equal(new[] { _one, _similar }.Order(), candidates.Select(Find).Order());
    }

    [Theory]
    [InlineData(0, 4, "")]
    [InlineData(0, 10, "x")]
    public void Find_NearMatch_SuggestsNode(int start, int length, string added)
    {
        var error = Assert.Throws<CommandException>(() => Find(_other.ToString()[start..length] + added));
        Assert.Equal((ExitCode.NotFound, "no-such-node"), (error.ExitCode, error.Code.ToName()));
        Assert.Contains($"did you mean {_other.ShortId}? `weightswarm peers`", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("zzzzzzzzzz")]
    public void Find_NoMatch_SuggestsListCommand(string text)
    {
        var error = Assert.Throws<CommandException>(() => Find(text));
        Assert.Equal("no-such-node", error.Code.ToName());
        Assert.Contains("; `weightswarm peers` lists them", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Find_Name_MustBeUnambiguous_AndNeverBeatsAnId()
    {
        Assert.Equal(_one, Find("annas nas", "Anna's NAS", "bob"));
        Assert.Equal(
            "ambiguous", Assert.Throws<CommandException>(() => Find("anna nas", "Anna-NAS", "anna nas")).Code.ToName());
        Assert.Equal(_other, Find($"anna ({_other.ShortId})", "anna", "anna"));
        Assert.Equal(_other, Find(_other.ShortId, _other.ShortId, ""));
        var tooShort = _other.ShortId[..6];
        Assert.Equal("ambiguous", Assert.Throws<CommandException>(() => Find(tooShort, tooShort, "")).Code.ToName());
        Assert.Equal(
            "no-such-node", Assert.Throws<CommandException>(() => Find("abcd2fgh", "abcd-2fgh", "")).Code.ToName());
    }

    private static NodeId Find(string text) => Find(text, "", "");

    private static NodeId Find(string text, string oneName, string otherName) => NodeIdPrefixResolver.Find(
        text, [_one, _similar, _other],
        new Dictionary<NodeId, V1.Node> { [_one] = new() { Name = oneName }, [_other] = new() { Name = otherName } },
        "node", "peers");

    private static NodeId CreateNodeId(byte first, byte last) =>
        new(new Hash256([.. Enumerable.Repeat(first, 10), .. Enumerable.Repeat(last, 22)]));
}
