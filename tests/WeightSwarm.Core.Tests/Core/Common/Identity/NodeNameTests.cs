using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Common.Identity;

public sealed class NodeNameTests
{
    [Theory]
    [InlineData("anna", "anna")]
    [InlineData("`id`", "")]
    public void NameInARecord_IsIgnoredIfInvalid(string sent, string read)
    {
        var body = new V1.Node { Name = sent };
        var record = TestRecords.CreateSigned(TestRecords.Founder, RecordKind.Node, [], body);
        Assert.True(RecordBodyCodec.IsWellFormed(record));
        Assert.Equal(read, RecordBodyCodec.ReadNode(record).Name);
    }

    [Fact]
    public void OrdinaryNames_AreValid() => Assert.All(
        ["", "a", "Anna's NAS", "homeserver", "raspberrypi4", "nas_2.attic", "Jürgen", "家のサーバー", "हिन्दी"],
        name => Assert.Null(NodeName.Validate(name)));

    [Theory]
    [InlineData("nas2backup", "nas2backup")]
    [InlineData(" Anna’s\u00A0 NAS–2 ", "Anna's NAS-2")]
    public void TypedName_IsValidOnceCleaned_AndFindsItsNode(string typed, string name)
    {
        Assert.Equal(name, NodeName.Clean(typed));
        Assert.Null(NodeName.Validate(name));
        Assert.True(NodeName.Matches(typed, name));
    }

    [Fact]
    public void NamesThatCouldActAsMoreThanText_AreInvalid() => Assert.All(
        [
            new string('x', 33), "anna (abcdefghij)", "k3xq7abcde", "anna k3xq7abcde", "This Node", "a\n", "a\u001b[2J",
            "a\u202Eb", "a\u200Db", "a\u3164", "<b>", "`id`", "@everyone", "--yes", "a   b", "a ", "weightswarm drain",
        ],
        name => Assert.NotNull(NodeName.Validate(name)));
}
