using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>The state of a model slice on this node.</summary>
internal enum SliceState
{
    /// <summary>Neither held nor wanted.</summary>
    Missing,
    /// <summary>Wanted; waiting for or undergoing a scan for data left by an earlier run.</summary>
    Scanning,
    /// <summary>Wanted and requested; some pieces are still missing.</summary>
    Fetching,
    /// <summary>Complete, and being made durable (fsync).</summary>
    Flushing,
    /// <summary>Verified, flushed to disk, recorded in the database and advertised to peers.</summary>
    Held,
    /// <summary>Stored, but no longer advertised because it may be corrupt; awaiting re-verification.</summary>
    Suspect,
    /// <summary>Awaiting deletion. The data is still on disk and served on request, but no longer advertised.</summary>
    Trash,
}

/// <summary>
/// The state machine for a model's slices. An invalid transition is a bug, and stops the daemon before it can do harm.
/// Single writer; any thread may read.
/// </summary>
internal sealed class SliceStateMachine
{
    private readonly string _model;
    private readonly SliceState[] _states;
    private readonly SliceSet[] _sets;

    /// <summary>
    /// Restores the slice states saved by an earlier run. A slice in <paramref name="held"/> counts as stored even if
    /// it is also in another set. <paramref name="model"/> is the name used in error messages.
    /// </summary>
    public SliceStateMachine(string model, int slices, SliceSet held, SliceSet trash, SliceSet suspect)
    {
        (_model, _states) = (model, new SliceState[slices]);
        for (var slice = 0; slice < slices; slice++)
            _states[slice] = held.Contains(slice) ? SliceState.Held
                : trash.Contains(slice) ? SliceState.Trash
                : suspect.Contains(slice) ? SliceState.Suspect : SliceState.Missing;
        _sets = [.. Enum.GetValues<SliceState>().Select(state =>
            SliceSet.Create(Enumerable.Range(0, slices).Where(slice => _states[slice] == state)))];
    }

    public SliceState this[int slice] => _states[slice];

    public SliceSet GetSlices(SliceState state) => Volatile.Read(ref _sets[(int)state]);

    public static bool CanTransition(SliceState from, SliceState to) => from switch
    {
        // Flushing: a scan of the folder found all of its pieces.
        SliceState.Missing => to is SliceState.Scanning or SliceState.Fetching or SliceState.Flushing,
        SliceState.Scanning => to is SliceState.Fetching or SliceState.Missing,
        // Suspect: another model that shares the file may have repaired it.
        SliceState.Fetching => to is SliceState.Flushing or SliceState.Missing or SliceState.Suspect,
        SliceState.Flushing => to is SliceState.Held or SliceState.Missing,
        SliceState.Held => to is SliceState.Suspect or SliceState.Trash or SliceState.Missing,
        // Fetching: its corrupt pieces. Flushing: the user's own file, which is intact and is never written to.
        SliceState.Suspect => to is SliceState.Fetching or SliceState.Flushing or SliceState.Missing,
        SliceState.Trash => to is SliceState.Held or SliceState.Missing,
        _ => false,
    };

    /// <exception cref="InvalidOperationException">The transition is not allowed.</exception>
    public void SetState(int slice, SliceState to)
    {
        var from = _states[slice];
        if (!CanTransition(from, to))
            throw new InvalidOperationException($"{_model}: slice {slice} cannot change state from {from} to {to}");
        _states[slice] = to;
        Volatile.Write(ref _sets[(int)to], _sets[(int)to].With(slice));
        Volatile.Write(ref _sets[(int)from], _sets[(int)from].Without(slice));
    }
}
