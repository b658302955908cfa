using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>
/// The simulated effect of a what-if scenario on one model. <c>Now</c> is the current number of durable replicas of its
/// least-replicated slice. <c>Median</c> and <c>Worst</c> are the forecasts over all random trials. <c>DrawsLost</c> is
/// the number of trials in which at least one slice is lost.
/// </summary>
public sealed record ModelWhatIfResult(int Now, ModelRepairForecast Median, ModelRepairForecast Worst, int DrawsLost);

/// <summary>
/// Totals for one trial of a what-if scenario: the number of models at each risk level before repair, the bytes that
/// will be copied, and the bytes of needed replicas that no node can take.
/// </summary>
public sealed record WhatIfSimulationTotals(
    int Thin, int Endangered, int Critical, int Lost, long BytesToCopy, long BytesUnplaced)
    : IComparable<WhatIfSimulationTotals>
{
    /// <summary>
    /// Sorts worse outcomes last: by the number of models at each risk level, highest risk first, then by bytes.
    /// </summary>
    public int CompareTo(WhatIfSimulationTotals? other) => other is null ? 1
        : (Lost, Critical, Endangered, Thin, BytesUnplaced, BytesToCopy).CompareTo(
            (other.Lost, other.Critical, other.Endangered, other.Thin, other.BytesUnplaced, other.BytesToCopy));

    internal static WhatIfSimulationTotals FromForecasts(ImmutableArray<ModelRepairForecast> models) => new(
        models.Count(m => m.Risk == ModelLossRisk.Thin), models.Count(m => m.Risk == ModelLossRisk.Endangered),
        models.Count(m => m.Risk == ModelLossRisk.Critical), models.Count(m => m.Risk == ModelLossRisk.Lost),
        models.Sum(m => m.BytesToCopy), models.Sum(m => m.BytesUnplaced));
}

/// <summary>
/// The result of simulating a <see cref="WhatIfScenario"/>, such as the loss of nodes. <c>Models</c> has the same order
/// as the network view's model list. <c>Draws</c> is the number of trials (1 if nothing is random), and each trial
/// removes <c>NodesGone</c> nodes.
/// </summary>
public sealed record WhatIfReport(
    ImmutableArray<ModelWhatIfResult> Models, int Draws, int NodesGone, WhatIfSimulationTotals Median,
    WhatIfSimulationTotals Worst)
{
    /// <summary>Maximum number of random trials of a what-if scenario. Large networks get fewer.</summary>
    public const int MaxDraws = 100;

    // Budget of candidate evaluations over all trials: about ten seconds.
    private const long MaxEvaluations = 400_000_000;
    private const int MinDraws = 10;

    /// <summary>
    /// Simulates the loss of a percentage of the nodes, in random trials that are reproducible for the same view and
    /// seed.
    /// </summary>
    public static WhatIfReport ForLoss(SwarmView view, int percent, ulong seed, Instant now)
    {
        var evaluations = Math.Max(1, view.Models.Sum(m => (long)m.Entry.Slices) * Math.Max(1, view.Nodes.Count));
        var draws = (int)Math.Clamp(MaxEvaluations / evaluations, MinDraws, MaxDraws);
        var gone = Enumerable.Range(0, draws).Select(n => WhatIfScenario.DrawLostNodes(view, percent, seed, n, now))
            .ToList();
        return Evaluate(view, [.. gone.Select(g => WhatIfScenario.WithoutNodes(view, g, now))], gone[0].Length, now);
    }

    /// <summary>Simulates one node leaving the network permanently.</summary>
    public static WhatIfReport ForLeaving(SwarmView view, NodeId node, Instant now) =>
        Evaluate(view, [WhatIfScenario.WithoutNodes(view, [node], now)], 1, now);

    /// <summary>Simulates a change to the network's default number of replicas.</summary>
    public static WhatIfReport ForCopies(SwarmView view, int copies, Instant now) =>
        Evaluate(view, [WhatIfScenario.WithCopies(view, copies)], 0, now);

    private static WhatIfReport Evaluate(SwarmView view, IReadOnlyList<SwarmView> views, int gone, Instant now)
    {
        var forecasts = views.Select(v => RepairForecast.Compute(v, now)).ToList();
        var health = ModelHealthReport.FromView(view, now);
        var models = health.Models.Select((model, at) =>
        {
            var draws = forecasts.Select(o => o[at]).OrderByDescending(o => o.Risk)
                .ThenBy(o => o.Copies).ThenBy(o => o.Repaired).ThenByDescending(o => o.BytesToCopy).ToList();
            return new ModelWhatIfResult(
                model.Counted, draws[draws.Count / 2], draws[0], draws.Count(o => o.Risk == ModelLossRisk.Lost));
        });
        var totals = forecasts.Select(WhatIfSimulationTotals.FromForecasts).Order().ToList();
        return new WhatIfReport([.. models], views.Count, gone, totals[(totals.Count - 1) / 2], totals[^1]);
    }
}
