using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Tests.Core.Content.Models;
using WeightSwarm.Tests.Core.Gossip;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class FetchRequestTests
{
    [Theory]
    [InlineData("org/wanted", true)]
    [InlineData("org/declined", false)]
    public void ReaderRequest_StartsAFetch_UnlessTheModelIsDeclined(string model, bool starts)
    {
        var bench = new CoreRig();
        bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", false, "1", 1)
        {
            Declines = [new ModelDeclineRule { Name = "org/declined" }],
        }));
        var entry = NamedEntry.Create(model, "main", 1);

        var outputs = bench.Handle(new CoreInput.FetchRequested(entry, 0));

        Assert.Equal(
            starts ? [new CoreOutput.StartFetchRequest(entry.ModelId, 0)] : [],
            outputs.OfType<CoreOutput.StartFetchRequest>());
    }
}
