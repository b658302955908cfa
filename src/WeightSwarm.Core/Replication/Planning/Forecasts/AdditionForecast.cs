using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>A model that is not catalogued yet, and that nodes would fetch from its origin.</summary>
/// <param name="Name">Its name, in the form ORG/MODEL.</param>
/// <param name="Licence">Its SPDX licence expression.</param>
/// <param name="Bytes">The size of its files.</param>
/// <param name="Copies">Its target; 0 for the network's default.</param>
public sealed record PlannedAddition(string Name, string Licence, long Bytes, int Copies);

/// <summary>A model that would give up <paramref name="Copies"/> whole copies, at least one.</summary>
public sealed record YieldingModel(CatalogueEntry Entry, int Copies);

/// <summary>The predicted <see cref="SpaceAllocation"/> for a <see cref="PlannedAddition"/>.</summary>
/// <param name="Copies">The whole copies that it can get, up to its target, if nodes make room.</param>
/// <param name="MissingBytes">The size of the slices of its first copy that have no place; 0 if all have one.</param>
/// <param name="Yielding">The models that would give up copies for it.</param>
public sealed record AdditionForecast(int Copies, long MissingBytes, ImmutableArray<YieldingModel> Yielding)
{
    private const long LeafBytes = PieceLength.LeafBytes;

    /// <summary>
    /// Predicts a model's copies. The other downloads, and the catalogued models that wait for slices from their
    /// origin, get their first copy before it. One of those that does not fit is skipped, as the planner skips it.
    /// </summary>
    /// <param name="view">The network, which need not have a record of this node.</param>
    /// <param name="now">The current time.</param>
    /// <param name="model">The model.</param>
    /// <param name="otherDownloadBytes">For each other download of this node, the bytes that need a place.</param>
    /// <param name="ownFreeBytes">This node's exact free space.</param>
    public static AdditionForecast Compute(
        SwarmView view, Instant now, PlannedAddition model, IReadOnlyList<long> otherDownloadBytes, long ownFreeBytes)
    {
        var added = CreateModel(view, model, place: 0);
        ModelView[] models = [.. view.Models, .. CreateDownloads(view, otherDownloadBytes), added];
        bool IsForModel((SpareCopy Spare, NextCopy Copy) release) => release.Copy.Model.View == added;
        var allocation = Allocate(view, now, models, ownFreeBytes);
        // The nodes that would make room for the first copy know only this node's published space.
        if (allocation.Releases.Exists(release => IsForModel(release) && release.Beneficiary.Copies == 0))
            allocation = Allocate(view, now, models, AdvertisedDiskSizeRounder.Quantise(ownFreeBytes));
        var yielding =
            from release in allocation.Releases.Where(IsForModel)
            let entry = release.Spare.Model.View.Entry
            where release.Spare.Parts.Sum(part => part.Run.Count) == entry.Slices
            group entry by entry.ModelId into given
            select new YieldingModel(given.First(), given.Count());
        var result = allocation.Find(added.Entry.ModelId)!;
        var copies = result.Runs.Min(run => run.Copies);
        return new AdditionForecast(copies, copies > 0 ? 0 : result.MissingBytes, [.. yielding]);
    }

    /// <summary>
    /// Returns about the size in bytes of the largest model that could get one whole copy. Ignores the declines that
    /// depend on a model's name, licence or size. The parameters are those of <see cref="Compute"/>.
    /// </summary>
    public static long GetRoomBytes(
        SwarmView view, Instant now, IReadOnlyList<long> otherDownloadBytes, long ownFreeBytes)
    {
        var firstCopies = view.Models.Where(ModelAllocation.MayBeHosted).Where(ModelAllocation.LacksHolder)
            .Concat(CreateDownloads(view, otherDownloadBytes))
            .Select(model => model with { Entry = model.Entry with { Copies = 1 } });
        var room = Allocate(view, now, firstCopies, ownFreeBytes)
            .ListRoom(CreateModel(view, new PlannedAddition("", "", Bytes: 1, Copies: 0), place: 0));
        // Only a model's last slice is short enough to use what a node's whole slices leave.
        var sliceBytes = GetSliceLeaves(view, room.Sum()) * LeafBytes;
        return room.Sum(bytes => bytes - bytes % sliceBytes)
            + room.Select(bytes => bytes % sliceBytes - bytes % LeafBytes).DefaultIfEmpty().Max();
    }

    private static SpaceAllocation Allocate(
        SwarmView view, Instant now, IEnumerable<ModelView> models, long ownFreeBytes)
    {
        var self = view.Nodes.GetValueOrDefault(view.Self)
            ?? new NodeView { Id = view.Self, DonatedBytes = ownFreeBytes, FreeBytes = ownFreeBytes };
        var nodes = new PlannerNodeTable(view with { Nodes = view.Nodes.SetItem(view.Self, self) }, now);
        return new(nodes, models, new LocalPlacementLimits { FreeBytes = ownFreeBytes, IsForecast = true });
    }

    private static IEnumerable<ModelView> CreateDownloads(SwarmView view, IReadOnlyList<long> sizes) => sizes
        .Where(bytes => bytes > 0).Select((bytes, at) => CreateModel(view, new("", "", bytes, Copies: 0), at + 1));

    /// <summary>Creates a model without holders, at a place counted from the end of the catalogue's history.</summary>
    private static ModelView CreateModel(SwarmView view, PlannedAddition model, int place)
    {
        var (leaves, perSlice) = (Math.Max(1, MerkleTree.CountLeaves(model.Bytes)), GetSliceLeaves(view, model.Bytes));
        var slices = (int)Math.Min(SliceLayout.MaxSlices, (leaves - 1) / perSlice + 1);
        var entry = new CatalogueEntry
        {
            ModelId = Hash256.Compute([.. "planned"u8, .. BitConverter.GetBytes(place)]),
            Model = model.Name,
            Licence = model.Licence,
            Bytes = model.Bytes,
            Copies = model.Copies,
            Origin = "planned",
            SliceLeaves =
                [.. Enumerable.Range(0, slices).Select(slice => (int)Math.Min(perSlice, leaves - slice * perSlice))],
            Revision = "",
            InfoHashV1 = [],
            ManifestHash = default,
            MetainfoHash = default,
            MetainfoBytes = 0,
            PieceLength = LeafBytes,
            Pieces = slices,
            PiecesPerSlice = 1,
            Files = 1,
        };
        // A curator's new entry has the fewest rights.
        var addedMs = long.MaxValue - place;
        return new ModelView(entry, [], []) { AddedMs = addedMs, ChangedMs = addedMs, IsFounderEntry = false };
    }

    private static long GetSliceLeaves(SwarmView view, long modelBytes)
    {
        var leastBytes = (modelBytes - 1) / SliceLayout.MaxSlices + 1;
        return Math.Min(int.MaxValue, MerkleTree.CountLeaves(Math.Max(view.Policy.SliceBytes, leastBytes)));
    }
}
