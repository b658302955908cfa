using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Maps pending replica deletions and the contents of the trash to control API replies.</summary>
internal static class ReleaseReplyMapper
{
    /// <summary>Reads the pending replica deletions, with the state that they belong to.</summary>
    public static Task<(SwarmSnapshot? Snapshot, ImmutableArray<ReleaseStatus> Releases)> ReadAsync(
        SwarmHandle swarm, CancellationToken cancellation) =>
        swarm.QueryAsync(core => (core?.Snapshot, core?.Releases ?? []), cancellation);

    /// <summary>Lists pending replica deletions, merging consecutive slices that are in the same state.</summary>
    public static IReadOnlyList<ReleaseInfo> Map(IEnumerable<ReleaseStatus> releases, SwarmView? view) => Merge(
        from report in releases
        let entry = view?.Find(report.Model)?.Entry
        // After a withdrawal or a change of the slice size, the core keeps a release until its next plan.
        where report.Slice < entry?.Slices
        select new ReleaseInfo(Map(report, entry)) { Selection = view!.Labels.GetSelection(entry!) });

    /// <summary>
    /// Lists the replicas that cannot be deleted without <c>unshare --now</c>: their model is not in the catalogue, so
    /// no other node will copy them.
    /// </summary>
    public static IReadOnlyList<ReleaseInfo> ListUnlisted(IReadOnlyReplicaTable table) => Merge(
        from replica in table.All.OrderBy(replica => replica.Entry.ModelId)
        let blocked = replica.BlockedDeletion
        where blocked is not null
        let remedy = $"not in the catalogue. {RiskyRemedy.DeleteNow($"{replica.Entry.ModelId}")}"
        from slice in blocked.Slices.Slices
        select Map(
            new ReleaseStatus(
                replica.Entry.ModelId, slice, blocked.Reason, ReleasePhase.Waiting, 0, 0, 1, remedy),
            replica.Entry));

    private static List<ReleaseInfo> Merge(IEnumerable<ReleaseInfo> slices)
    {
        List<ReleaseInfo> lines = [];
        foreach (var line in slices)
        {
            if (lines.Count > 0 && Continues(lines[^1], line))
            {
                lines[^1].LastSlice = line.LastSlice;
                lines[^1].Bytes += line.Bytes;
                lines[^1].DueInMs = Math.Max(lines[^1].DueInMs, line.DueInMs);
            }
            else lines.Add(line);
        }
        return lines;
    }

    public static TrashInfo MapTrash(
        IReadOnlyList<TrashedSlice> slices, CatalogueEntry? entry, ModelLabels labels, long trashMs) => new()
    {
        Model = entry?.Model ?? slices[0].Key.Model.ToString(),
        Revision = entry?.Revision ?? "",
        Selection = entry is null ? "" : labels.GetSelection(entry),
        Folder = slices[0].Key.Folder,
        Slices = (uint)slices.Count,
        Bytes = (ulong)(entry is null ? 0 : slices.Sum(s => entry.GetSliceBytes(s.Slice))),
        Reason = FormatReason(slices[0].Reason),
        Unproven = (uint)slices.Count(s => s.Unproven),
        FewestCopies = (uint)slices.Min(s => s.CopiesLeft),
        EmptiedMs = (ulong)(slices.Min(s => s.TrashedMs) + trashMs),
    };

    private static ReleaseInfo Map(ReleaseStatus report, CatalogueEntry? entry) => new()
    {
        Model = entry?.Model ?? report.Model.ToString(),
        Revision = entry?.Revision ?? "",
        FirstSlice = (uint)report.Slice,
        LastSlice = (uint)report.Slice,
        Bytes = (ulong)(entry?.GetSliceBytes(report.Slice) ?? 0),
        Reason = FormatReason(report.Reason),
        Phase = report.Phase.ToName(),
        Copies = (uint)report.Copies,
        Needed = (uint)report.Needed,
        DueInMs = (ulong)report.DueInMs,
        WaitsFor = report.StatusText,
    };

    private static bool Continues(ReleaseInfo line, ReleaseInfo next) =>
        line.Model == next.Model && line.Revision == next.Revision && line.LastSlice + 1 == next.FirstSlice &&
        (line.Reason, line.Phase, line.Copies, line.Needed, line.WaitsFor) ==
        (next.Reason, next.Phase, next.Copies, next.Needed, next.WaitsFor);

    private static string FormatReason(ReleaseReason reason) => reason switch
    {
        ReleaseReason.Trim => "trim",
        ReleaseReason.MakeRoom => "make-room",
        ReleaseReason.LowSpace => "low-space",
        ReleaseReason.DiskFault => "disk-fault",
        ReleaseReason.Shrink => "shrink",
        _ => "drain",
    };
}
