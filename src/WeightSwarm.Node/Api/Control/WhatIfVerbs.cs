using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>plan --what-if: what the planners of all nodes would do in a network that is not quite this one.</summary>
internal sealed class WhatIfVerbs(SwarmInbox inbox, Clock clock)
{
    public async Task<WhatIfReply> WhatIfAsync(WhatIfRequest request, CancellationToken cancellation)
    {
        var question = Core.Replication.Planning.Forecasts.WhatIf.Parse(request.Question)
            ?? throw ControlException.Usage(
            "bad-what-if",
            $"'{request.Question}' cannot be answered: ask {Core.Replication.Planning.Forecasts.WhatIf.Forms}");
        var view = await inbox.AskAsync(ViewToAsk, cancellation);
        // Views are values: however long it takes, the core goes on meanwhile.
        return await Task.Run(
            () => WhatIfReplies.Of(view, question, request.Seed, clock.Now), cancellation);
    }

    private static SwarmView ViewToAsk(SwarmCore? core)
    {
        _ = ModelLookup.Known(core);
        return core!.View!;
    }
}
