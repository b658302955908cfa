using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Reconciliation;
using Xunit.Abstractions;

namespace WeightSwarm.Tests.Core.Protocol.Records;

public sealed class CatalogueBucketTests(ITestOutputHelper output)
{
    private static readonly Hash256 _model = Hash256.Compute("model"u8);

    [Fact]
    public void Compute_FewerBits_ReturnsTheTopBits()
    {
        var bucket = CatalogueBucket.Compute(_model);
        Assert.InRange(bucket, 0, 1023);
        for (var bits = 1; bits <= 10; bits++)
            Assert.Equal(bucket >> (10 - bits), CatalogueBucket.Compute(_model, bits));
    }

    [Theory]
    [InlineData(RecordKind.Holding, true)]
    [InlineData(RecordKind.Claim, true)]
    [InlineData(RecordKind.ReleaseIntent, true)]
    [InlineData(RecordKind.Entry, false)]
    [InlineData(RecordKind.Proposal, false)]
    [InlineData(RecordKind.Observation, false)]
    [InlineData((RecordKind)900, false)]
    public void Compute_ForRecord_ReturnsItsModelsBucketOrNone(RecordKind kind, bool hasBucket)
    {
        var subject = kind is RecordKind.Claim or RecordKind.ReleaseIntent
            ? RecordBodyCodec.CreateSliceSubject(_model, 3) : _model.ToArray();
        var record = TestRecords.CreateSigned(TestRecords.Bob, kind, subject, new V1.Holding());
        Assert.Equal(
            hasBucket ? CatalogueBucket.Compute(_model, 10) : CatalogueBucket.None,
            CatalogueBucket.Compute(record, 10));
    }

    [Fact]
    public void Compute_SubjectTooShort_ReturnsNone() => Assert.Equal(
        CatalogueBucket.None, CatalogueBucket.Compute(
            TestRecords.CreateSigned(TestRecords.Bob, RecordKind.Holding, [1, 2], new V1.Holding()), 10));

    /// <summary>
    /// Chi-square over 1,024 buckets has mean 1,023 and standard deviation 45. The test allows five standard deviations
    /// (about one chance in a million).
    /// </summary>
    [Fact]
    public void GetAssigned_ManyNodes_IsSpreadEvenly()
    {
        const ulong seed = 20261121;
        const int nodes = 20_480, perBucket = nodes / 1024;
        var random = new SplitMix64(seed);
        var nodeCounts = new int[1024];
        for (var node = 0; node < nodes; node++)
            nodeCounts[CatalogueBucket.GetAssigned(new NodeId(Items.CreateId(random)))]++;
        var chiSquare = nodeCounts.Sum(d => (d - perBucket) * (d - perBucket)) / perBucket;
        output.WriteLine(
            $"seed {seed}: chi-square {chiSquare}, {nodeCounts.Min()} to {nodeCounts.Max()} nodes in a bucket");
        Assert.InRange(chiSquare, 1023 - 5 * 45, 1023 + 5 * 45);
    }
}
