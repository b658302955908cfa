using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>
/// Reads the states that replies carry as text. Each method returns null for an empty value or one that only a newer
/// daemon knows, so display the text itself, and make decisions with these.
/// </summary>
public static class ReplyStateReader
{
    /// <inheritdoc cref="ModelState"/>
    public static ModelState? GetState(this ModelInfo reply) => EnumNames.Parse<ModelState>(reply.State);

    /// <inheritdoc cref="ModelState"/>
    public static ModelState? GetState(this UnshareReply reply) => EnumNames.Parse<ModelState>(reply.State);

    /// <summary>Returns the progress of checking the models found on disk; null if none is being checked.</summary>
    public static string? DescribeCheck(this StatusReply reply) =>
        reply.Troubles.FirstOrDefault(note => note.Name == DiagnosticKinds.Checking.Name)?.Text;

    /// <inheritdoc cref="ModelLossRisk"/>
    public static ModelLossRisk? GetRisk(this V1.ModelHealth reply) => EnumNames.Parse<ModelLossRisk>(reply.Risk);

    /// <summary>Returns the risk of a model's weights, which its numbers of copies describe.</summary>
    public static ModelLossRisk? GetWeightsRisk(this V1.ModelHealth reply) =>
        EnumNames.Parse<ModelLossRisk>(reply.WeightsRisk) ?? reply.GetRisk();

    /// <inheritdoc cref="ModelLossRisk"/>
    public static ModelLossRisk? GetRisk(this NeededInfo reply) => EnumNames.Parse<ModelLossRisk>(reply.State);

    /// <summary>Returns NAME or NAME@REVISION.</summary>
    public static string GetReference(this NeededInfo needed) =>
        needed.Revision.Length == 0 ? needed.Model : $"{needed.Model}@{needed.Revision}";

    /// <inheritdoc cref="DependencyState"/>
    public static DependencyState? GetState(this NeededInfo reply) => EnumNames.Parse<DependencyState>(reply.State);

    /// <inheritdoc cref="Findability"/>
    public static Findability? GetState(this FindableInfo reply) => EnumNames.Parse<Findability>(reply.State);

    /// <inheritdoc cref="JobState"/>
    public static JobState? GetState(this JobInfo reply) => EnumNames.Parse<JobState>(reply.State);

    /// <inheritdoc cref="AddPhase"/>
    public static AddPhase? GetPhase(this JobInfo reply) => EnumNames.Parse<AddPhase>(reply.Phase);

    /// <inheritdoc cref="OfferState"/>
    public static OfferState? GetState(this OfferInfo reply) => EnumNames.Parse<OfferState>(reply.State);

    /// <inheritdoc cref="DonationState"/>
    public static DonationState? GetState(this DonationInfo reply) => EnumNames.Parse<DonationState>(reply.State);

    /// <inheritdoc cref="FollowStatus"/>
    public static FollowStatus? GetState(this FollowedModelInfo reply) => EnumNames.Parse<FollowStatus>(reply.State);

    /// <inheritdoc cref="FollowCode"/>
    public static FollowCode? GetCode(this FollowedModelInfo reply) => EnumNames.Parse<FollowCode>(reply.Code);

    /// <inheritdoc cref="FileVerificationStatus"/>
    public static FileVerificationStatus? GetState(this RestoredFile reply) =>
        EnumNames.Parse<FileVerificationStatus>(reply.State);

    /// <inheritdoc cref="RestorePhase"/>
    public static RestorePhase? GetPhase(this V1.RestoreProgress reply) => EnumNames.Parse<RestorePhase>(reply.Phase);

    /// <inheritdoc cref="ReportedStanding"/>
    public static ReportedStanding? GetStanding(this MemberInfo reply) =>
        EnumNames.Parse<ReportedStanding>(reply.Standing);

    /// <inheritdoc cref="ReportedStanding"/>
    public static ReportedStanding? GetStanding(this PeerInfo reply) =>
        EnumNames.Parse<ReportedStanding>(reply.Standing);

    /// <inheritdoc cref="SharingStatus"/>
    public static SharingStatus? GetStanding(this StandingInfo reply) => EnumNames.Parse<SharingStatus>(reply.Standing);

    /// <inheritdoc cref="ReplicationPlanAction"/>
    public static ReplicationPlanAction? GetAction(this PlanLine reply) =>
        EnumNames.Parse<ReplicationPlanAction>(reply.Action);

    /// <summary>Whether the network has no usable copy of a required model, and none is on its way.</summary>
    public static bool IsMissing(this NeededInfo needed) =>
        needed.GetState() == DependencyState.None || needed.GetRisk() == ModelLossRisk.Lost;

    /// <summary>Returns the text that names only the shown commit: the ID, with the revision if attached.</summary>
    public static string GetExactReference(this ShowReply reply) =>
        reply.Commits is [var first, ..] && first.Revision != reply.Model.Revision
            ? $"{reply.Model.InfoHashV2}@{reply.Model.Revision}" : reply.Model.InfoHashV2;
}
