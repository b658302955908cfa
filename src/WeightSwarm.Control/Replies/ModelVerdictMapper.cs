using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Puts the daemon's verdict on a model into a reply, and reads it again.</summary>
public static class ModelVerdictMapper
{
    /// <summary>Returns the model's state. The numbers decide if this version lacks the verdict's name.</summary>
    public static ModelCondition GetCondition(this ModelHealth model) =>
        EnumNames.Parse<ModelCondition>(model.Verdict?.Condition) ?? ModelVerdict.Classify(
            model.GetWeightsRisk(), (model.Counted, model.Online, model.Leaving, model.TargetCopies),
            isDiskMissing: false, hasDeadline: true);

    /// <summary>Returns why the model gets no further copy; empty if nothing prevents one.</summary>
    public static string GetObstacle(this ModelHealth model) =>
        model.Verdict is { Obstacle.Length: > 0 } verdict ? verdict.Obstacle : model.WantedByNobody;

    /// <summary>Returns the space that the network's next copy lacks; null if no copy lacks any.</summary>
    internal static CopyShortfallInfo? MapShortfall(SwarmView view, Instant now) =>
        SpaceShortfallCalculator.FindNextCopy(view, now) is not { } next ? null : new()
        {
            Name = next.Model.Model,
            InfoHashV2 = $"{next.Model.ModelId}",
            Copies = (uint)next.Copies,
            MissingBytes = (ulong)next.MissingBytes,
        };

    /// <summary>Only a model's own page needs the choices, which would bloat a list of the whole catalogue.</summary>
    internal static VerdictInfo Map(ModelVerdict verdict, bool withChoices) => new()
    {
        Condition = verdict.Condition.ToName(),
        Obstacle = verdict.Obstacle,
        Remedy = verdict.Remedies.Text,
        Choices = { DiagnosticMapper.Map(withChoices ? verdict.Remedies : RemedyList.None) },
    };
}
