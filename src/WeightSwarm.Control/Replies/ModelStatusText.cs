using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>
/// Words a model's state, its next copy, the obstacle to that copy and the remedy, for <c>health</c>, the model's page
/// and the dashboard's lists. <see cref="ModelVerdictEvaluator"/> decides them. A phrase starts in lower case and a
/// sentence with a capital; neither ends in a full stop unless its method says so.
/// </summary>
public static class ModelStatusText
{
    /// <summary>The sentence for a model that other models' copies are deleted for.</summary>
    public const string MakingRoom = "Nodes are making room for it by deleting copies of models that are still hosted";

    /// <summary>The phrase for a copy whose progress is not known, or is shown elsewhere.</summary>
    public const string CopyInProgress = "another copy is in progress";

    /// <summary>The phrase for a missing copy that no node will make. It follows the number of copies.</summary>
    public const string NoNodeCanCopy = "no other node can take one";

    /// <summary>Formats the copies that count, and the target: "2 of 3 copies".</summary>
    public static string FormatCopies(ModelHealth model) => $"{model.Counted} of {model.TargetCopies} copies";

    /// <summary>Formats an arriving model's state: "arriving: 120 GB of 690 GB".</summary>
    public static string FormatArrival(ArrivalInfo arrival) => $"arriving: {FormatArrived(arrival)}";

    /// <summary>Formats how much of a model has arrived: "120 GB of 690 GB".</summary>
    public static string FormatArrived(ArrivalInfo arrival) =>
        $"{ByteSize.FormatCompact(arrival.BytesArrived)} of {ByteSize.FormatCompact(arrival.Bytes)}";

    /// <summary>Like <see cref="FormatArrived"/>, and says where the rest comes from.</summary>
    public static string DescribeArrived(ArrivalInfo arrival) =>
        $"{FormatArrived(arrival)}; nodes fetch the rest from the hub";

    /// <summary>Returns the state as a phrase: the number of copies, or the reason why none counts.</summary>
    public static string DescribeState(ModelHealth model) => model.GetCondition() switch
    {
        ModelCondition.Lost => "some of its data is lost",
        ModelCondition.Arriving => FormatArrival(model.Arriving),
        ModelCondition.Checking => "found on a node's disks, and not verified yet",
        ModelCondition.Uncounted => "a copy exists, but does not count",
        _ => FormatCopiesAndLeaving(model),
    };

    /// <summary>Formats the copies as "2 of 3 copies", or as "2 of 3 copies, 1 being handed over".</summary>
    public static string FormatCopiesAndLeaving(ModelHealth model) =>
        model.Leaving > 0 ? $"{FormatCopies(model)}, {FormatLeaving(model)}" : FormatCopies(model);

    /// <summary>Returns the state as a short phrase, for a list that shows the number of copies beside it.</summary>
    public static string DescribeStateBriefly(ModelHealth model)
    {
        if (IsCommitAtGreaterRisk(model))
            return model.GetRisk() == ModelLossRisk.Lost ? "its latest commit is lost" : "fewer of its latest commit";
        var online = $"{model.Online} online";
        return model.GetCondition() switch
        {
            ModelCondition.Lost or ModelCondition.Uncounted or ModelCondition.Arriving => DescribeState(model),
            ModelCondition.Checking => "being checked",
            ModelCondition.DiskMissing => "only on a missing disk",
            ModelCondition.Offline => "no copy online",
            _ when model.Leaving > 0 => $"{FormatLeaving(model)}, {online}",
            ModelCondition.LastCopy => $"the last copy, {online}",
            _ => model.Fetching > 0 ? $"{model.Fetching} downloading, {online}" : online,
        };
    }

    /// <summary>Returns the state in sentences with full stops, including the copies online and leaving.</summary>
    public static string DescribeStateInFull(ModelHealth model)
    {
        var text = $"{DescribeStateAsSentence(model)}.";
        if (model.Counted > 0) text += $" {DescribeOnlineAsSentence(model)}.";
        if (model.Leaving > 0) text += $" {model.Leaving} {IsOrAre(model.Leaving)} {DescribeLeaving(model)}.";
        return text;
    }

    /// <summary>Returns the sentence on surviving the loss of a location; null if there is nothing to say.</summary>
    public static string? DescribeSurvival(IReadOnlyList<ModelHealth> models) => models switch
    {
        [] or [{ HasSurvivesLocationLoss: false }, ..] or [{ Counted: 0 }] => null,
        [{ SurvivesLocationLoss: true }] => "It would survive the loss of any one location",
        [_] => "It may not survive the loss of one location",
        _ => "Models that would survive the loss of any one location: " +
            $"{models.Count(model => model.SurvivesLocationLoss)} of {models.Count}",
    };

    /// <summary>Returns a phrase such as "1 of its 3 copies online".</summary>
    public static string DescribeOnline(ModelHealth model) =>
        $"{model.Online} of its {Plural.Format(model.Counted, "copy", "copies")} online";

    /// <summary>
    /// Returns a phrase that says whether each copy is on one node or spread over several. The model must have a copy.
    /// </summary>
    public static string DescribeWholeCopies(ModelHealth model)
    {
        if (model.Whole == 0) return "no single node holds a complete copy: the data is spread over several nodes";
        if (model.Whole < model.Counted)
            return $"{model.Whole} of {model.Counted} copies {IsOrAre(model.Whole)} complete on one node; " +
                "the other copies are spread over several nodes";
        return model.Counted == 1 ? "one node holds all of it" : "each copy is complete on one node";
    }

    /// <summary>Returns the progress of the next copy as a phrase; null if none is planned.</summary>
    /// <param name="model">The model.</param>
    /// <param name="now">The current time.</param>
    /// <param name="formatTime">Formats a time in Unix milliseconds for the reader.</param>
    public static string? DescribeNextCopy(ModelHealth model, DateTimeOffset now, Func<ulong, string> formatTime)
    {
        if (model.NextCopy is not { } next) return null;
        if (next.BeginsMs > 0)
            return $"another copy will start by {formatTime(next.BeginsMs)}; for now, {next.WaitsFor}";
        var amount = CopyProgressFormatter.FormatAmount(next);
        if (next.WaitsFor.Length > 0)
            return $"another copy is queued{(next.BytesDone > 0 ? $" at {amount}" : "")}: {next.WaitsFor}";
        if (next.BytesDone == 0 && !next.Running)
            return model.Fetching > 0 ? CopyInProgress : "another copy is about to start";
        if (next is { HasRunning: true, Running: false }) return $"another copy is waiting to continue at {amount}";
        return $"{CopyInProgress}, {amount}"
            + (next.ExpectedMs == 0 ? "" : $", should finish around {formatTime(next.ExpectedMs)}")
            + CopyProgressFormatter.FormatTimeLeft(next.ExpectedMs, now)
            + CopyProgressFormatter.FormatTarget(next, now);
    }

    /// <summary>Returns a sentence on the copies in progress, or else on what prevents one; null if neither.</summary>
    public static string? DescribeOutlook(ModelHealth model)
    {
        // A node without a path to any holder has claimed a copy, but receives nothing.
        var inProgress = model.StalledBy == UnreachableNodeFormatter.NoPath ? 0 : model.Fetching;
        if (inProgress == 1) return SentenceFormatter.Capitalise(CopyInProgress);
        if (inProgress > 1) return "More copies are in progress";
        return model.MakingRoom ? MakingRoom : DescribeObstacle(model);
    }

    /// <summary>Returns the obstacle to a missing copy as a sentence; null if there is none.</summary>
    public static string? DescribeObstacle(ModelHealth model)
    {
        var (condition, obstacle) = (model.GetCondition(), model.GetObstacle());
        if (obstacle.Length == 0 || condition == ModelCondition.Checking) return null;
        if (model.WantedByNobody.Length > 0) return $"No other node can take a copy: {obstacle}";
        // The sentence about a model that cannot be restored already names its holders.
        if (model.SlicesUnreachable > 0 || condition == ModelCondition.AtTarget) return null;
        return DescribeMissingCopies(obstacle);
    }

    /// <summary>Returns the sentence that gives a verdict's obstacle as the reason for missing copies.</summary>
    public static string DescribeMissingCopies(string obstacle) => $"Copies are missing: {obstacle}";

    /// <summary>
    /// Returns the remedy as a sentence with commands; empty if there is none. The dashboard shows the verdict's
    /// choices as buttons instead.
    /// </summary>
    public static string DescribeRemedy(ModelHealth model) => model.Verdict?.Remedy ?? "";

    private static string DescribeStateAsSentence(ModelHealth model)
    {
        if (IsCommitAtGreaterRisk(model))
            return $"{(model.IsCommit ? "This commit" : "Its latest commit")} is not safe. " +
                $"The weights have {FormatCopies(model)}";
        return model.GetCondition() switch
        {
            ModelCondition.Lost or ModelCondition.Checking or ModelCondition.Uncounted =>
                SentenceFormatter.Capitalise(DescribeState(model)),
            ModelCondition.Arriving => $"Arriving: {DescribeArrived(model.Arriving)}",
            ModelCondition.LastCopy => "Only one copy is left",
            ModelCondition.AtTarget when model.TargetCopies == 1 => "The target is one copy, and it exists",
            ModelCondition.AtTarget => $"The target of {model.TargetCopies} copies is met",
            _ => $"{FormatCopies(model)} exist",
        };
    }

    private static string DescribeOnlineAsSentence(ModelHealth model)
    {
        if (model.Online == model.Counted) return model.Counted == 1 ? "It is online" : "All are online";
        return model.Online == 0 ? "None is online" : $"Only {model.Online} {IsOrAre(model.Online)} online";
    }

    // A reply rates the weights separately only if the commit's own files are less safe.
    private static bool IsCommitAtGreaterRisk(ModelHealth model) => model.WeightsRisk.Length > 0;

    private static string FormatLeaving(ModelHealth model) => $"{model.Leaving} {DescribeLeaving(model)}";

    private static string DescribeLeaving(ModelHealth model) =>
        model.GetCondition() == ModelCondition.Leaving ? "about to be deleted" : "being handed over";

    private static string IsOrAre(uint count) => count == 1 ? "is" : "are";
}
