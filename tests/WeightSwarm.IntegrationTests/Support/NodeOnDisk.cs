using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>The on-disk state of a stopped node, read from its database and its files.</summary>
internal sealed class NodeOnDisk
{
    private readonly string _donation;
    private readonly IReadOnlyDictionary<string, CrashModel> _models;

    private NodeOnDisk(string donation, IReadOnlyDictionary<string, CrashModel> models) =>
        (_donation, _models) = (donation, models);

    /// <summary>Slices that the database records as verified.</summary>
    public required IReadOnlySet<SliceName> Verified { get; init; }

    /// <summary>Slices in the trash that are not being deleted.</summary>
    public required IReadOnlySet<SliceName> Trash { get; init; }

    /// <summary>Withdrawn slices awaiting verification or repair.</summary>
    public required IReadOnlySet<SliceName> Suspect { get; init; }

    /// <summary>Slices that are complete on disk and need no fetch.</summary>
    public IReadOnlySet<SliceName> Complete => Verified.Concat(Trash).ToSortedSet();

    /// <summary>Reads a copy of the database, so that the original stays as the crash left it.</summary>
    public static NodeOnDisk Read(string state, string donation, IReadOnlyDictionary<string, CrashModel> models)
    {
        using var copy = new WorkFolder();
        foreach (var file in new[] { NodeStore.DatabaseName, $"{NodeStore.DatabaseName}-wal" })
            if (File.Exists(Path.Combine(state, file))) File.Copy(Path.Combine(state, file), copy.At(file));
        using var store = NodeStore.Open(copy.Path, TimeProvider.System);
        Assert.False(store.ClosedCleanly, "the killed daemon recorded a clean shutdown");
        var names = models.Values.ToDictionary(model => model.Id, model => model.Name);
        var locals = store.Models.List();
        return new NodeOnDisk(donation, models)
        {
            Verified = CollectSlices(locals, local => local.Verified.Slices),
            Trash = CollectSlices(locals, local => store.Trash.GetRestorable(local.Key).Slices),
            Suspect = CollectSlices(locals, local => store.Scrubs.ListSuspect(local.Key)),
        };

        SortedSet<SliceName> CollectSlices(
            IEnumerable<LocalModelFolder> all, Func<LocalModelFolder, IEnumerable<int>> slices) =>
            all
            .SelectMany(local => slices(local).Select(slice => new SliceName(names[local.Key.Model], slice)))
            .ToSortedSet();
    }

    /// <summary>Whether a slice is intact on disk.</summary>
    public bool IsIntact(SliceName slice) => IsIntact(_donation, _models[slice.Model], slice.Slice);

    /// <inheritdoc cref="IsIntact(SliceName)"/>
    public static bool IsIntact(string donation, CrashModel model, int slice) =>
        model.IsSliceIntact(DonationStructure.GetModelFolder(donation, model.Id), slice);

    /// <summary>Returns the intact bytes of each slice not recorded as complete, such as interrupted fetches.</summary>
    public IReadOnlyDictionary<SliceName, long> GetIntactBytesOfIncomplete()
    {
        var complete = Complete;
        return _models.Values.SelectMany(model => model.All).Where(slice => !complete.Contains(slice)).ToDictionary(
            slice => slice, slice => _models[slice.Model].GetIntactBytes(
                DonationStructure.GetModelFolder(_donation, _models[slice.Model].Id), slice.Slice));
    }
}

/// <summary>Sorts and formats slice names, so that failure messages are deterministic.</summary>
internal static class SliceNames
{
    public static SortedSet<SliceName> ToSortedSet(this IEnumerable<SliceName> slices) => [.. slices];

    public static string Format(this IEnumerable<SliceName> slices) => string.Join(' ', slices);
}
