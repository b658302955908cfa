using Google.Protobuf;
using WeightSwarm.Cli.Commands;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class LsTests
{
    [Theory]
    [InlineData("--sort size", "b c a")]
    [InlineData("--here --sort here", "c b")]
    [InlineData("--sort risk", "c a b")]
    [InlineData("--at-risk", "b c")]
    [InlineData("--min-size 2kB", "b c")]
    [InlineData("--at-risk --min-size 4kB", "")]
    public async Task Ls_SortsAndFilters(string options, string expected)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        var list = new ListReply { Models = { Create("a", 1000, 0), Create("b", 3000, 1), Create("c", 2000, 2) } };
        var health = new HealthReply { Models = { Rate("a", "thin"), Rate("c", "critical") } };
        var replies = new Queue<IMessage>([list, health]);
        daemon.Control.Replies = _ => new[] { replies.Dequeue() }.ToAsyncEnumerable();

        var result = await daemon.RunAsync(["ls", .. options.Split(' ')]);

        Assert.Equal(0, result.Code);
        Assert.Equal(expected, string.Join(' ', result.Out.Trim().Split('\n').Skip(1).Select(row => row[0])));
    }

    [Fact]
    public void Ls_RanksRisks_AsHealthDoes()
    {
        string[] risks = ["lost", "critical", "unreachable", "endangered", "thin", "safe", "unknown"];
        var query = new ModelListQuery("risk", Here: false, AtRisk: false, MinBytes: 0);

        Assert.Equal(risks, query.Apply(risks.Order(), risk => (risk, 0, 0, risk)));
    }

    private static ModelInfo Create(string name, ulong bytes, ulong held) =>
        new() { Name = name, InfoHashV2 = name, Bytes = bytes, BytesHeld = held, State = "active" };

    private static V1.ModelHealth Rate(string id, string risk) => new() { InfoHashV2 = id, Risk = risk };
}
