using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Tells the owner of a volume that stays full which models would have to go. The node erases no last copy by itself.
/// </summary>
internal sealed class FullVolumeAlert(ReplicaTable table, ReplicaWarnings warnings)
{
    /// <summary>Raises or clears a donated folder's alert. <paramref name="demand"/> is null if it has room.</summary>
    public void Update(Donation donation, FreeUpSpaceRequest? demand, LocalCopyValues values)
    {
        // The first report of the full volume is about the donated folder, and this one must be sent as a new alert.
        var subject = DonationStructure.GetModelsFolder(donation.Path) + "/";
        var victims = demand is not { AcceptsOneCopy: true } ? []
            : CopySelector.SelectForErasure(values.List(donation.Id, demand), demand.Bytes)
                .FindAll(copy => copy.MayBeLast || copy.Value == CopyValue.Withdrawn);
        if (victims.Count == 0)
        {
            warnings.Clear(DiagnosticKinds.DiskFull, subject);
            return;
        }
        var models = victims.Select(copy => table.Models[copy.Model]).Distinct().Select(replica => replica.Entry);
        warnings.Set(new Diagnostic(
            DiagnosticKinds.DiskFull, subject,
            $"The volume of {donation.Path} still lacks {ByteSize.Format(demand!.Bytes)} of free space, and this " +
            "node does not delete what may be a last copy",
            RemedyList.FromString(
                    "Free that space, or donate another disk. Deleting models frees nothing while snapshots keep them")
                .Or(RemedyAction.DonateMore.AsButton()).Or(RiskyRemedy.DeleteLastCopies([.. models]))));
    }
}
