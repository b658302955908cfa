using System.Text.Json;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Tests.Protocol;

public sealed class BucketVectorTests
{
    private static readonly JsonElement _file = Vectors.Load("buckets");

    [Fact]
    public void ModelBuckets_MatchVectors()
    {
        foreach (var vector in _file.All("models"))
            Assert.Equal(vector.Int("bucket"), CatalogueBucket.Compute(vector.Hash("model")));
    }

    [Fact]
    public void BucketAssignments_MatchVectors()
    {
        foreach (var vector in _file.All("duties"))
        {
            var node = new NodeId(vector.Hash("node"));
            Assert.Equal(vector.Int("bucket"), CatalogueBucket.GetAssigned(node));
            Assert.Equal(vector.Number("score"), CatalogueBucket.Score(node, vector.Int("bucket")));
        }
    }
}
