using System.Text.Json;
using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Ranking;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Protocol;

public sealed class ScoreVectorTests
{
    private static readonly JsonElement _file = Vectors.Load("scores");

    [Fact]
    public void NegLog2_MatchesVectorsExactly()
    {
        foreach (var vector in _file.All("neg_log2"))
            Assert.Equal(vector.Number("value"), FixedPointNegativeLog2.Compute(vector.Number("uniform")));
    }

    [Fact]
    public void Weights_MatchVectors()
    {
        foreach (var vector in _file.All("weights"))
            Assert.Equal(vector.Number("weight"), RendezvousHashing.GetWeight((long)vector.Number("free_bytes")));
    }

    [Fact]
    public void Scores_MatchVectorsAtEachStep()
    {
        var salt = _file.Hash("epoch_salt");
        foreach (var vector in _file.All("scores"))
        {
            var entry = CreateEntry(vector);
            var (node, slice) = (new NodeId(vector.Hash("node")), vector.Int("slice"));
            var group = RendezvousHashing.GetGroupKey(entry, slice);
            var weight = RendezvousHashing.GetWeight((long)vector.Number("free_bytes"));
            Assert.Equal(vector.Hash("group_key"), group);
            Assert.Equal(vector.Number("lot"),
                RendezvousHashing.Draw(
                    RendezvousHashing.ComputeOrderDigest(salt, group), RendezvousHashing.ComputeNodeDigest(node)));
            Assert.Equal(vector.Number("weight"), weight);
            Assert.Equal(vector.Number("score"), RendezvousHashing.ComputeScore(salt, group, node, weight));
        }
    }

    [Fact]
    public void ViewEpoch_MatchesVector()
    {
        var views = new SwarmViewBuilder(TestRecords.Alice.Id);
        views.OnAccepted(TestRecords.Charter(TestRecords.Founder, ReplicationPolicy.Default), TestRecords.Now);
        var view = views.Build(_ => null, [])!;
        Assert.Equal(_file.Hash("epoch_salt"), view.EpochSalt);
    }

    [Fact]
    public void Monitors_MatchVectorsInOrder()
    {
        var members = _file.All("members").Select(ReadNodeId).ToList();
        foreach (var vector in _file.All("monitors"))
            Assert.Equal(
                vector.All("monitors").Select(ReadNodeId),
                MonitoringNodeSelector.Select(new NodeId(vector.Hash("subject")), members));
    }

    private static NodeId ReadNodeId(JsonElement id) => new(new Hash256(Vectors.Bytes(id)));

    private static CatalogueEntry CreateEntry(JsonElement vector) => TestRecords.EntryValue("org/model") with
    {
        ModelId = vector.Hash("model"),
        Bytes = (long)vector.Number("model_bytes"),
    };
}
