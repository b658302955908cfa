using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Health;

/// <summary>Handles <c>plan --what-if</c>: predicts repairs after losing nodes or changing the target.</summary>
internal sealed class WhatIfHandler(SwarmHandle swarm, Clock clock) : IControlHandler
{
    public IEnumerable<Rpc> Rpcs => [new("WhatIf", WhatIfAsync)];

    public async Task<WhatIfReply> WhatIfAsync(WhatIfRequest request, CancellationToken cancellation)
    {
        var question = WhatIfScenario.Parse(request.Question) ?? throw new CommandException(
            ErrorCode.BadWhatIf, $"'{request.Question}' is not a supported scenario: use {WhatIfScenario.Forms}");
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        _ = ModelLookup.RequireModels(snapshot);
        // Views are immutable, so the core keeps running during the computation.
        return await Task.Run(() => Map(snapshot!, question, request.Seed, clock.Now), cancellation);
    }

    private static WhatIfReply Map(SwarmSnapshot snapshot, WhatIfScenario question, ulong seed, Instant now)
    {
        var view = snapshot.GetReachability(now)!.View;
        var (report, assumption) = Evaluate(view, snapshot, question, seed, now);
        return new WhatIfReply
        {
            Assumption = assumption,
            Draws = (uint)report.Draws,
            Seed = seed,
            NodesGone = (uint)report.NodesGone,
            Nodes = (uint)view.Nodes.Values.Count(
                n => n.Id == view.Self || n.GetAwayMs(now) <= view.Policy.Timings.GraceMs),
            Median = Map(report.Median),
            Worst = Map(report.Worst),
            Models = { report.Models.Select(model => Map(model, view)) },
        };
    }

    private static (WhatIfReport Report, string Assumption) Evaluate(
        SwarmView view, SwarmStatus status, WhatIfScenario question, ulong seed, Instant now)
    {
        switch (question)
        {
            case WhatIfScenario.RandomNodeLoss lose:
                return (WhatIfReport.ForLoss(view, lose.Percent, seed, now),
                    $"{lose.Percent} % of the nodes are permanently lost at the same time");
            case WhatIfScenario.ReplicaTargetChange copies:
                return (WhatIfReport.ForCopies(view, copies.Wanted, now),
                    $"the network's target is {copies.Wanted} copies for models without their own target");
            default:
                var node = NodeIdPrefixResolver.Find(
                    ((WhatIfScenario.NodeDeparture)question).Node, view.Nodes.Keys, status.Nodes, "node",
                    "network members");
                return (WhatIfReport.ForLeaving(view, node, now),
                    $"node {node.ShortId}… leaves permanently without first copying its data to other nodes");
        }
    }

    private static WhatIfModel Map(ModelWhatIfResult model, SwarmView view) => new()
    {
        Name = model.Worst.Entry.Model,
        Revision = model.Worst.Entry.Revision,
        Selection = view.Labels.GetSelection(model.Worst.Entry),
        InfoHashV2 = model.Worst.Entry.ModelId.ToString(),
        CopiesNow = (uint)model.Now,
        DrawsLost = (uint)model.DrawsLost,
        Median = Map(model.Median),
        Worst = Map(model.Worst),
    };

    private static WhatIfOutcome Map(ModelRepairForecast outlook) => new()
    {
        TargetCopies = (uint)outlook.Target,
        Copies = (uint)outlook.Copies,
        CopiesRepaired = (uint)outlook.Repaired,
        Risk = outlook.Risk.ToName(),
        BytesToCopy = (ulong)outlook.BytesToCopy,
        BytesUnplaced = (ulong)outlook.BytesUnplaced,
    };

    private static WhatIfTotals Map(WhatIfSimulationTotals total) => new()
    {
        Thin = (uint)total.Thin,
        Endangered = (uint)total.Endangered,
        Critical = (uint)total.Critical,
        Lost = (uint)total.Lost,
        BytesToCopy = (ulong)total.BytesToCopy,
        BytesUnplaced = (ulong)total.BytesUnplaced,
    };
}
