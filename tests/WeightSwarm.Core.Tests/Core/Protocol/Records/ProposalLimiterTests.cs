using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Protocol.Records;

public sealed class ProposalLimiterTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(CatalogueProposal.MaxPerNetwork)]
    public void FindSurplus_ProposerOutsideTheNetworksLimit_StillHasItsOwn(int others)
    {
        var limiter = new ProposalLimiter { GetGroup = node => node == TestRecords.Alice.Id ? null : node.ToString() };
        var own = Enumerable.Range(1, CatalogueProposal.MaxPerProposer + 1)
            .Select(number => Propose(TestRecords.Alice, number)).ToList();
        for (var other = 0; other < others; other++) limiter.Add(Propose(new SimKey(9, other), 1));
        foreach (var proposal in own.SkipLast(1)) limiter.Add(proposal);

        Assert.Same(own[0], Assert.Single(limiter.FindSurplus(own[^1])));
    }

    private static Record Propose(SimKey key, int number) => TestRecords.CreateSigned(
        key, RecordKind.Proposal, Hash256.Compute(BitConverter.GetBytes(number)).ToArray(),
        RecordBodyCodec.MapProposal(TestRecords.EntryValue("org/model"), ""), seq: (ulong)number);
}
