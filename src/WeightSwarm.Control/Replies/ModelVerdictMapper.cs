using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Puts the daemon's verdict on a model into a reply, and reads it for display.</summary>
public static class ModelVerdictMapper
{
    /// <summary>Returns the model's state. An older daemon sends only the numbers that it follows from.</summary>
    public static ModelCondition GetCondition(this ModelHealth model) =>
        EnumNames.Parse<ModelCondition>(model.Verdict?.Condition) ?? ModelVerdict.Classify(
            model.GetWeightsRisk(), (model.Counted, model.Online, model.Leaving, model.TargetCopies),
            isDiskMissing: false);

    /// <summary>Returns why the model gets no further copy; empty if nothing prevents one.</summary>
    public static string GetObstacle(this ModelHealth model) =>
        model.Verdict is { Obstacle.Length: > 0 } verdict ? verdict.Obstacle : model.WantedByNobody;

    /// <summary>Returns the remedy for a terminal; empty if there is none.</summary>
    public static string GetRemedy(this ModelHealth model) => model.Verdict?.Remedy
        ?? (model.GetCondition() == ModelCondition.Lost
            ? LostModelRemedy.Format(model.InfoHashV2, model.AwaitsHolders).Text : "");

    /// <summary>Returns the obstacle to a missing copy as a sentence without a full stop; null if none.</summary>
    public static string? DescribeObstacle(this ModelHealth model)
    {
        var (condition, obstacle) = (model.GetCondition(), model.GetObstacle());
        if (obstacle.Length == 0 || condition == ModelCondition.Checking) return null;
        // The sentence about a model that cannot be restored already names its holders.
        if (model.SlicesUnreachable > 0 && model.WantedByNobody.Length == 0) return null;
        if (model.WantedByNobody.Length == 0)
            return condition == ModelCondition.AtTarget ? null : $"Copies are missing: {obstacle}";
        return model.NextCopy is null ? $"No node is making another copy: {obstacle}"
            : $"No further node can take a copy: {obstacle}";
    }

    /// <summary>Only a model's own page needs the choices, which would bloat a list of the whole catalogue.</summary>
    internal static VerdictInfo Map(ModelVerdict verdict, bool withChoices) => new()
    {
        Condition = verdict.Condition.ToName(),
        Obstacle = verdict.Obstacle,
        Remedy = verdict.Remedies.Text,
        Choices = { DiagnosticMapper.Map(withChoices ? verdict.Remedies : RemedyList.None) },
    };
}
