using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.State.Store;

/// <summary>A model slice that the node no longer keeps, but whose bytes are still on disk.</summary>
/// <param name="Key">The model and its folder.</param>
/// <param name="Slice">The slice index.</param>
/// <param name="TrashedMs">When it was trashed, by the <see cref="JumpResistantClock"/>.</param>
/// <param name="Reason">Why it was trashed.</param>
/// <param name="CopiesLeft">Replicas on other nodes at that time.</param>
/// <param name="Unproven">Whether it was trashed without proofs of possession for those replicas, because a deadline
/// set by the owner had passed.</param>
/// <param name="Emptying">Whether deletion has started, so that it can no longer be restored.</param>
public sealed record TrashedSlice(
    LocalModelKey Key, int Slice, long TrashedMs, ReleaseReason Reason, int CopiesLeft, bool Unproven,
    bool Emptying);

/// <summary>
/// Tracks the model slices in the trash: no longer kept, but not yet deleted. A slice is either verified or trashed,
/// never both. It is marked before its bytes are deleted, so that a crash cannot leave this node advertising deleted
/// data. Thread-safe.
/// </summary>
public sealed class SliceTrashStore(Database database, TimeProvider time, JumpResistantClock deadlines)
{
    private const string IdSubquery = LocalModelFolderStore.IdSubquery;

    /// <summary>Lists all model slices in the trash, oldest first.</summary>
    public IReadOnlyList<TrashedSlice> List() => Load("true");

    /// <summary>Lists the slices in the trash of one model folder, oldest first.</summary>
    internal IReadOnlyList<TrashedSlice> List(LocalModelKey key) =>
        Load("model = $model AND folder = $folder", key.ToParameters());

    /// <summary>Lists a folder's trashed slices, including those whose deletion has started.</summary>
    internal IReadOnlyList<int> ListSlices(LocalModelKey key) => database.Read(session => session.Query(
        $"SELECT slice FROM local_trash WHERE local_model = {IdSubquery}", row => row.GetInt32(0),
        key.ToParameters()));

    /// <summary>Returns a folder's trashed slices that are still intact.</summary>
    public SliceSet GetRestorable(LocalModelKey key) => database.Read(session => SliceSet.Create(session.Query(
        $"SELECT slice FROM local_trash WHERE local_model = {IdSubquery} AND emptying = 0 ORDER BY slice",
        row => row.GetInt32(0), key.ToParameters())));

    /// <summary>
    /// Moves a slice to the trash; false, changing nothing, unless it is stored and verified here. See
    /// <see cref="TrashedSlice"/> for the parameters.
    /// </summary>
    internal bool Put(LocalModelKey key, int slice, ReleaseReason reason, int copiesLeft, bool unproven)
    {
        var trashedMs = deadlines.StartTimer();
        return database.Write(session =>
        {
            (string, object?)[] parameters = [.. key.ToParameters(), ("$slice", slice)];
            var held = session.Execute(
                $"DELETE FROM local_slice WHERE local_model = {IdSubquery} AND slice = $slice", parameters) > 0;
            if (held)
                session.Execute(
                    "INSERT OR REPLACE INTO local_trash " +
                    "(local_model, slice, trashed_ms, reason, copies_left, unproven, emptying) " +
                    $"VALUES ({IdSubquery}, $slice, $now, $reason, $left, $unproven, 0)",
                    [.. parameters, ("$now", trashedMs), ("$reason", reason.ToString()), ("$left", copiesLeft),
                        ("$unproven", unproven)]);
            return held;
        });
    }

    /// <summary>Restores a trashed model slice as verified; false unless it is in the trash and intact.</summary>
    internal bool Restore(LocalModelKey key, int slice) => database.Write(session =>
    {
        (string, object?)[] parameters = [.. key.ToParameters(), ("$slice", slice)];
        var kept = session.Execute(
            $"DELETE FROM local_trash WHERE local_model = {IdSubquery} AND slice = $slice AND emptying = 0",
            parameters) > 0;
        if (kept)
            session.Execute(
                $"INSERT INTO local_slice (local_model, slice, verified_ms) VALUES ({IdSubquery}, $slice, $now)",
                [.. parameters, ("$now", time.GetUtcNow().ToUnixTimeMilliseconds())]);
        return kept;
    });

    /// <summary>Marks trashed model slices whose bytes are about to be deleted from disk.</summary>
    internal void MarkEmptying(LocalModelKey key, IEnumerable<int> slices) => database.Write(session =>
        session.ExecuteEach(
            $"UPDATE local_trash SET emptying = 1 WHERE local_model = {IdSubquery} AND slice = $slice", slices,
            slice => [.. key.ToParameters(), ("$slice", slice)]));

    /// <summary>Removes the rows of trashed model slices whose bytes have been deleted from disk.</summary>
    internal void RemoveEmptied(LocalModelKey key, IEnumerable<int> slices) => database.Write(session =>
        session.ExecuteEach(
            $"DELETE FROM local_trash WHERE local_model = {IdSubquery} AND slice = $slice AND emptying = 1", slices,
            slice => [.. key.ToParameters(), ("$slice", slice)]));

    private List<TrashedSlice> Load(string condition, params (string Name, object? Value)[] values) =>
        database.Read(session => session.Query(
            "SELECT model, folder, slice, trashed_ms, reason, copies_left, unproven, emptying FROM local_trash " +
            $"JOIN local_model ON local_model.id = local_trash.local_model WHERE {condition} " +
            "ORDER BY trashed_ms, model, folder, slice",
            row => new TrashedSlice(
                new LocalModelKey(row.ReadHash(0), row.GetString(1)), row.GetInt32(2), row.GetInt64(3),
                Enum.Parse<ReleaseReason>(row.GetString(4)), row.GetInt32(5), row.GetBoolean(6), row.GetBoolean(7)),
            values));
}
