using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>plan --what-if</c>: predicts the repairs after losing nodes or changing the target.</summary>
internal sealed class WhatIfPlanHandler(SwarmCoreWorkQueue inbox, Clock clock)
{
    public async Task<WhatIfReply> WhatIfAsync(WhatIfRequest request, CancellationToken cancellation)
    {
        var question = Core.Replication.Planning.Forecasts.WhatIfScenario.Parse(request.Question)
            ?? throw CommandException.Usage(
            "bad-what-if",
            $"'{request.Question}' is not a supported scenario: use " +
            $"{Core.Replication.Planning.Forecasts.WhatIfScenario.Forms}");
        var view = RequireView(await inbox.GetSnapshotAsync(cancellation));
        // Views are immutable, so the core keeps running during the computation.
        return await Task.Run(
            () => WhatIfReplyMapper.Map(view, question, request.Seed, clock.Now), cancellation);
    }

    private static SwarmView RequireView(SwarmSnapshot? swarm)
    {
        _ = ModelLookup.RequireModels(swarm);
        return swarm!.View!;
    }
}
