using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

internal static class ModelReplyMapper
{
    public static ModelState MapState(ListingState state) => state switch
    {
        ListingState.Catalogued => ModelState.Active,
        ListingState.Proposed => ModelState.Proposed,
        ListingState.Local => ModelState.Local,
        _ => ModelState.Withdrawn,
    };

    public static string FormatExtent(CatalogueEntry entry) => entry.Completeness switch
    {
        Core.Content.Models.ModelFileSetCompleteness.Commit => "commit",
        Core.Content.Models.ModelFileSetCompleteness.Selection => "selection",
        Core.Content.Models.ModelFileSetCompleteness.Unconfirmed => "unconfirmed",
        // Version 0.1 marked a selection in its revision only.
        _ => entry.Revision.Contains('+') && GitCommitProofVerifier.GetCommitId(entry.Revision) is not null
            ? "selection" : "",
    };

    /// <summary>Describes models, catalogued or not. Must run on the event loop of <see cref="SwarmCore"/>.</summary>
    public static List<ModelInfo> Map(SwarmCore? core, List<CatalogueEntry> entries)
    {
        var snapshot = core?.Snapshot;
        return entries.ConvertAll(entry =>
        {
            var info = Map(snapshot, entry, ModelListing.Find(core, entry.ModelId));
            if (core is not null && core.View?.Find(entry.ModelId) is null)
                info.AddedMs = (ulong)(core.GetEntries(entry.ModelId).Min(e => (long?)e.Dates.AddedMs) ?? 0);
            return info;
        });
    }

    public static ModelInfo MapCatalogued(SwarmSnapshot snapshot, CatalogueEntry entry) => Map(
        snapshot, entry,
        new ModelListing(ListingState.Catalogued, entry, snapshot.View!.Policy.IsPrivate));

    private static ModelInfo Map(SwarmSnapshot? snapshot, CatalogueEntry entry, ModelListing listing)
    {
        // Just after the slice size changes, the core still has the old slice numbers.
        var held = SliceSet.FromBitmap(snapshot?.Held.GetValueOrDefault(entry.ModelId)?.ToBitmap(), entry.Slices);
        var view = snapshot?.View?.Find(entry.ModelId);
        return new ModelInfo
        {
            Name = entry.Model,
            Revision = entry.Revision,
            InfoHashV1 = Convert.ToHexStringLower(entry.InfoHashV1.AsSpan()),
            InfoHashV2 = entry.ModelId.ToString(),
            Bytes = (ulong)entry.Bytes,
            Files = (uint)entry.Files,
            Slices = (uint)entry.Slices,
            PieceLength = (ulong)entry.PieceLength,
            PiecesPerSlice = (uint)entry.PiecesPerSlice,
            Licence = entry.Licence,
            Source = entry.Source,
            Origin = entry.Origin,
            TargetCopies = (uint)(view?.GetTarget(snapshot!.View!.Policy)
                ?? (entry.Copies > 0 ? entry.Copies : snapshot?.View?.Policy.Copies ?? 0)),
            State = MapState(listing.State).ToName(),
            Seeded = listing.IsSeeded,
            SlicesHeld = (uint)held.Count,
            BytesHeld = (ulong)held.Slices.Sum(entry.GetSliceBytes),
            InPlace = view?.Holders.Any(h => h.Node == snapshot!.View!.Self && h.InPlace) ?? false,
            AddedMs = (ulong)(view?.AddedMs ?? 0),
            Missing = ModelMetadataReplyMapper.MapMissingFiles(entry),
            Extent = FormatExtent(entry),
            Warnings = { ModelWarnings.List(entry) },
            Pinned = snapshot?.Pinned.Contains(entry.ModelId) ?? false,
        };
    }

    public static V1.FileInfo Map(Core.Content.Models.ManifestFile file) => new()
    {
        Path = file.Path,
        Bytes = (ulong)file.Bytes,
        Sha256 = file.Sha256.ToString(),
    };

    public static IEnumerable<HolderInfo> MapHolders(SwarmView view, ModelView model, Instant now)
    {
        var counter = new SliceReplicaCounter(view, now);
        var counted = ColocatedSliceRange.Split(model, view).SelectMany(run => counter.Explain(model, run.First).Copies)
            .Where(copy => copy.Counted).Select(copy => copy.Node).ToHashSet();
        return model.Holders.Select(holder =>
        {
            var node = view.Nodes.GetValueOrDefault(holder.Node);
            var unmountedMs = holder.Unavailable.IsEmpty ? 0 : Math.Max(1, now.UnixMs - holder.UnavailableSinceMs);
            return new HolderInfo
            {
                NodeId = holder.Node.ToString(),
                NodeName = view.GetName(holder.Node),
                Slices = (uint)holder.Verified.Count,
                Online = unmountedMs == 0 && (holder.Node == view.Self || node is { AbsentSinceMs: null }),
                Counted = counted.Contains(holder.Node),
                InPlace = holder.InPlace,
                AbsentS = (ulong)(Math.Max(unmountedMs, node?.GetAbsentMs(now) ?? 0) / 1000),
            };
        });
    }
}
