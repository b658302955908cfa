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

    public static string FormatExtent(ModelCommit commit) => commit.Completeness switch
    {
        Core.Content.Models.ModelFileSetCompleteness.Commit => "commit",
        Core.Content.Models.ModelFileSetCompleteness.Selection => "selection",
        Core.Content.Models.ModelFileSetCompleteness.Unconfirmed => "unconfirmed",
        // Version 0.1 marked a selection in its revision only.
        _ => commit.Revision.Contains('+') && GitCommitProofVerifier.GetCommitId(commit.Revision) is not null
            ? "selection" : "",
    };

    /// <summary>Describes models, catalogued or not. Must run on the event loop of <see cref="SwarmCore"/>.</summary>
    public static List<ModelInfo> Map(SwarmCore? core, IReadOnlyList<ModelCommit> commits)
    {
        var snapshot = core?.Snapshot;
        var labels = new ModelLabels(commits.Select(commit => commit.Entry));
        return commits.Select(commit =>
        {
            var info = Map(snapshot, commit, ModelListing.Find(core, commit.ModelId));
            // The catalogue may have none of the other selections.
            if (info.Selection.Length == 0) info.Selection = labels.GetSelection(commit.Entry);
            if (core is not null && core.View?.Find(commit.ModelId) is null)
                info.AddedMs = (ulong)(core.GetEntries(commit.ModelId).Min(e => (long?)e.Dates.AddedMs) ?? 0);
            return info;
        }).ToList();
    }

    public static ModelInfo MapCatalogued(SwarmSnapshot snapshot, ModelCommit commit) =>
        Map(snapshot, commit, new ModelListing(ListingState.Catalogued, commit.Entry, snapshot.View!.Policy.IsPrivate));

    private static ModelInfo Map(SwarmSnapshot? snapshot, ModelCommit commit, ModelListing listing)
    {
        // Just after the slice size changes, the core still has the old slice numbers.
        var held =
            SliceSet.FromBitmap(snapshot?.Held.GetValueOrDefault(commit.ModelId)?.ToBitmap(), commit.Entry.Slices);
        var view = snapshot?.View?.Find(commit.ModelId);
        return new ModelInfo
        {
            Name = commit.Model,
            Revision = commit.Revision,
            Selection = snapshot?.View?.Labels.GetSelection(commit.Entry) ?? "",
            InfoHashV1 = Convert.ToHexStringLower(commit.Entry.InfoHashV1.AsSpan()),
            InfoHashV2 = commit.ModelId.ToString(),
            Bytes = (ulong)commit.Bytes,
            Files = (uint)commit.Files,
            Slices = (uint)commit.Entry.Slices,
            PieceLength = (ulong)commit.Entry.PieceLength,
            PiecesPerSlice = (uint)commit.Entry.PiecesPerSlice,
            Licence = commit.Entry.Licence,
            Source = commit.Entry.Source,
            Origin = commit.Origin,
            TargetCopies = (uint)(view?.GetTarget(snapshot!.View!.Policy)
                ?? (commit.Entry.Copies > 0 ? commit.Entry.Copies : snapshot?.View?.Policy.Copies ?? 0)),
            State = MapState(listing.State).ToName(),
            Seeded = listing.IsSeeded,
            SlicesHeld = (uint)held.Count,
            SlicesUnavailable = view is null ? 0 : LocalHoldingMapper.CountUnavailable(view, snapshot!.Self),
            BytesHeld = (ulong)held.Slices.Sum(commit.Entry.GetSliceBytes),
            InPlace = view?.Holders.Any(h => h.Node == snapshot!.View!.Self && h.InPlace) ?? false,
            AddedMs = (ulong)(view?.AddedMs ?? 0),
            Missing = ModelMetadataReplyMapper.MapMissingFiles(commit.Entry),
            Extent = FormatExtent(commit),
            Arriving = view is null ? null : MapArrival(view),
            Warnings = { ModelWarnings.List(commit) },
            Pinned = snapshot?.Pinned.Contains(commit.ModelId) ?? false,
        };
    }

    /// <summary>Returns null unless the model is arriving.</summary>
    public static ArrivalInfo? MapArrival(ModelView model) =>
        ModelArrival.Find(model) is not { IsExpected: true } arrival ? null : new()
        {
            Bytes = (ulong)model.Entry.Bytes,
            BytesArrived = (ulong)arrival.ArrivedBytes,
            SlicesMissing = (uint)arrival.Missing.Count,
        };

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
        var conditions = new HolderConditions(view, now);
        return model.Holders.Select(holder =>
        {
            var condition = conditions.Get(holder);
            var node = view.Nodes.GetValueOrDefault(holder.Node);
            var unmountedMs = holder.Unavailable.IsEmpty ? 0 : Math.Max(1, now.UnixMs - holder.UnavailableSinceMs);
            return new HolderInfo
            {
                NodeId = holder.Node.ToString(),
                NodeName = view.GetName(holder.Node),
                Slices = (uint)holder.Verified.Count,
                Online = unmountedMs == 0 && (holder.Node == view.Self || node is { AbsentSinceMs: null }),
                Counted = counted.Contains(holder.Node),
                Condition = condition == HolderCondition.None ? "" : condition.ToName(),
                InPlace = holder.InPlace,
                AbsentS = (ulong)(Math.Max(unmountedMs, node?.GetAbsentMs(now) ?? 0) / 1000),
            };
        });
    }

    /// <summary>Adds the other entries that a name covers, with warnings unless the command acts on them too.</summary>
    internal static void AddOthers(ModelInfo model, ResolvedName name, Predicate<CoveredCommit>? isIncluded = null)
    {
        model.AlsoCovers.Add(name.Others.Select(other => other.Commit.ExactName));
        model.Warnings.Add(ModelWarnings.ListOthers(name.Others.RemoveAll(isIncluded ?? (_ => false))));
    }

    /// <summary>Like <see cref="AddOthers"/>, and lists the selections that the command goes on to restore.</summary>
    internal static void AddOthersToRestore(ModelInfo model, ResolvedName name, bool isArchive)
    {
        AddOthers(model, name, other => isArchive || other.IsSelection);
        foreach (var other in name.Others.Where(other => other.IsSelection && !isArchive))
        {
            var patterns = other.Files.Length > FilePatterns.MaxCount ? name.Files.Select(glob => glob.Argument)
                : other.Files.Select(file => FileGlob.ToArgument(file.Path));
            model.OtherSelections.Add(new SelectedFiles { Model = other.Commit.ExactName, Files = { patterns } });
        }
    }
}
