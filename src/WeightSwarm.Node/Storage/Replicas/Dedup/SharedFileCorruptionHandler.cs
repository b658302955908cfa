using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Updates the state of every model that shares a hard-linked file when that file is found corrupt or is repaired.
/// </summary>
internal sealed class SharedFileCorruptionHandler(IdenticalFileFinder identical, StoredSliceTracker tracker)
{
    /// <summary>
    /// Handles corruption in a file that other models share through hard links: stops advertising their affected
    /// slices, and marks those for re-verification.
    /// </summary>
    public void OnCorruptionFound(LocalReplica replica, SliceVerificationResult finding)
    {
        var metainfo = replica.Content.Metainfo;
        var byFile = finding.Bad.ToLookup(bad => bad.Path, StringComparer.Ordinal);
        foreach (var file in DeduplicationCandidateFile.ListForSlice(replica, finding.Slice)
            .Where(file => byFile.Contains(file.Layout.Path)))
            foreach (var other in identical.FindHardLinks(file))
                foreach (var bad in byFile[file.Layout.Path])
                {
                    var offset = (bad.Piece - file.Layout.FirstPiece) * metainfo.PieceLength;
                    foreach (var slice in other.GetSlices(offset, metainfo.GetPieceBytes(bad.Piece))
                        .Where(other.IsAssignedHere))
                        MarkSuspect(other.Replica, slice, bad.Detail);
                }
    }

    /// <summary>
    /// Whether this corruption was already found through another model's hard link to the file. A bad block must count
    /// against its disk only once.
    /// </summary>
    public static bool IsKnown(LocalReplica replica, SliceVerificationResult finding) =>
        replica.Slices[finding.Slice].IsSuspectViaSharedFile && finding.Bad.All(
            bad => new DeduplicationCandidateFile(
                replica, replica.GetFolder(finding.Slice), replica.Content.Metainfo.GetFileIndex(bad.Piece))
                .Stat() is { Links: > 1 });

    /// <summary>
    /// Call once a slice is stored, which may have repaired a file that other models share. Those models re-verify the
    /// file instead of waiting for their own repair, which never ends if no peer has their slices.
    /// </summary>
    public void OnRepaired(LocalReplica replica, int slice)
    {
        foreach (var other in DeduplicationCandidateFile.ListForSlice(replica, slice)
            .SelectMany(identical.FindHardLinks))
            foreach (var index in other.Slices.Where(other.IsAssignedHere))
                if (other.Replica.Slices[index] is { State: SliceState.Fetching, IsRepairing: true } waiting)
                {
                    other.Replica.SetState(index, SliceState.Suspect);
                    waiting.IsSuspectViaSharedFile = true;
                }
    }

    private void MarkSuspect(LocalReplica replica, int slice, string reason)
    {
        if (replica[slice] != SliceState.Held) return;
        tracker.MarkSuspect(replica, slice, reason);
        replica.Slices[slice].IsSuspectViaSharedFile = true;
    }
}
