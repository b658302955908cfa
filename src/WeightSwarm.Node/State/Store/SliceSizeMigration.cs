using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Rewrites a model's stored slice numbers for a different slice size, without changing any file. A new slice is
/// verified only if all its pieces were. One with only some verified pieces is flagged so that its bytes are kept.
/// </summary>
internal static class SliceSizeMigration
{
    /// <summary>Renumbers the model's slices in all its folders, inside the caller's transaction.</summary>
    public static void Apply(SqlSession session, CatalogueEntry from, CatalogueEntry to)
    {
        var folders = session.Query(
            "SELECT id, folder, donation IS NOT NULL FROM local_model WHERE model = $model",
            row => (row.GetInt64(0), new LocalModelKey(to.ModelId, row.GetString(1)), row.GetBoolean(2)),
            ("$model", to.ModelId.ToArray()));
        foreach (var (id, key, isDonated) in folders)
        {
            var partial = Renumber(session, id, ModelFolderStateStore.GetPartial(session, key), from, to);
            if (!isDonated) continue;
            if (ModelFolderStateStore.GetNumber(session, key, ModelFolderStateKey.Cut) is null)
                ModelFolderStateStore.Set(session, key, ModelFolderStateKey.Cut, from.PiecesPerSlice);
            ModelFolderStateStore.Clear(session, key, ModelFolderStateKey.Partial);
            if (partial.IsEmpty) continue;
            ModelFolderStateStore.Set(session, key, ModelFolderStateKey.Partial, partial.ToBitmap());
            // Slices that an earlier change left incomplete may now be complete again.
            ModelFolderStateStore.Set(session, key, ModelFolderStateKey.Scan, 1);
        }
    }

    /// <summary>Renumbers the slices in one folder; returns the new numbers of those only partly present.</summary>
    private static SliceSet Renumber(
        SqlSession session, long id, SliceSet oldPartial, CatalogueEntry from, CatalogueEntry to)
    {
        // Trashed slices are restored, because the proofs that released them applied to the old slices.
        var verified = ReadTimes(session, id,
            "SELECT slice, verified_ms FROM local_slice WHERE local_model = $id UNION ALL " +
            "SELECT slice, trashed_ms FROM local_trash WHERE local_model = $id AND emptying = 0");
        var suspect = ReadTimes(session, id, "SELECT slice, since_ms FROM doubted_slice WHERE local_model = $id");
        LocalModelFolderStore.ClearSlices(session, id);
        List<int> partial = [];
        for (var slice = 0; slice < to.Slices; slice++)
        {
            var (first, count) = to.GetPieceRange(slice);
            var start = from.GetSliceIndex(first);
            var old = Enumerable.Range(start, from.GetSliceIndex(first + count - 1) - start + 1).ToList();
            if (old.All(verified.Contains)) Insert("local_slice", "verified_ms", slice, old, verified);
            else if (old.All(IsPresent)) Insert("doubted_slice", "since_ms", slice, old, suspect);
            else if (old.Any(IsPresent) || old.Any(oldPartial.Contains)) partial.Add(slice);
        }
        return SliceSet.Create(partial);

        bool IsPresent(int slice) => verified.Contains(slice) || suspect.Contains(slice);

        void Insert(string table, string time, int slice, List<int> old, ILookup<int, long> times) => session.Execute(
            $"INSERT INTO {table} (local_model, slice, {time}) VALUES ($id, $slice, $ms)",
            ("$id", id), ("$slice", slice), ("$ms", old.SelectMany(each => times[each]).Min()));
    }

    private static ILookup<int, long> ReadTimes(SqlSession session, long id, string sql) => session
        .Query(sql, row => (Slice: row.GetInt32(0), Ms: row.GetInt64(1)), ("$id", id))
        .ToLookup(row => row.Slice, row => row.Ms);
}
