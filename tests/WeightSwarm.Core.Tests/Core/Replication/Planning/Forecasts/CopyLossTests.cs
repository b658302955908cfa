using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Swarm;

namespace WeightSwarm.Tests.Core.Replication.Planning.Forecasts;

public sealed class CopyLossTests
{
    private static readonly int[] _members = [2, 3, 4, 5];

    private readonly MemberRig _net = new();

    public CopyLossTests()
    {
        foreach (var member in _members) _net.JoinServer(member, $"45.{member}.1.2");
    }

    [Fact]
    public void Forecast_OfRandomBlocksAndApprovals_EqualsTheirEffect()
    {
        var (random, core, losses) = (new Random(1), _net.Core, 0);
        for (var round = 0; round < 60; round++)
        {
            int[] approved = [.. _members.Where(_ => random.Next(2) == 0)];
            int[] blocked = [.. _members.Where(_ => random.Next(5) == 0)];
            var requiresApproval = random.Next(2) == 0;
            var (view, before) = (core.View!, _net.Health.Counted);
            var roster = core.Roster with
            {
                Charter = core.Charter! with { Policy = view.Policy with { RequiresApproval = requiresApproval } },
                Listed = new MemberList(
                    [.. approved.Select(one => MemberRig.Key(one).Id)],
                    [.. blocked.Select(one => MemberRig.Key(one).Id)]),
            };
            var forecast = CopyLoss.List(view, core.WithRoster(view, roster), _net.Rig.Now);

            _net.SetRules(requiresApproval);
            _net.List(TestRecords.Founder, approved, blocked);

            var after = _net.Health.Counted;
            Assert.Equal(after < before ? [new CopyLoss("org/model", before, after)] : [], forecast.ToList());
            losses += forecast.Length;
        }
        Assert.InRange(losses, 10, 50);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(4, false)]
    [InlineData(9, false)]
    public void Target_IsALoss_OnlyBelowTheCopiesThatExist(int target, bool isLoss)
    {
        var view = _net.Core.View!;

        var forecast = CopyLoss.List(view, WhatIfScenario.WithCopies(view, target), _net.Rig.Now);

        Assert.Equal(isLoss ? [new CopyLoss("org/model", 4, target)] : [], forecast.ToList());
    }
}
