using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The state of every slice of one model. It changes only along the arrows below; anything else is a fault of this
/// program, and ends the daemon before it can do harm. One thread changes it; any thread may read it.
/// </summary>
internal sealed class SliceStates
{
    private readonly string _model;
    private readonly SliceState[] _states;
    private readonly SliceSet[] _sets;

    /// <summary>As an earlier run left them. What is named twice is held before it is anything else.</summary>
    /// <param name="model">The model's name, for the message of a fault.</param>
    /// <param name="slices">How many it has.</param>
    /// <param name="held">Verified and recorded.</param>
    /// <param name="trash">Given up, with their bytes still there.</param>
    /// <param name="doubted">To be read before anything of them is vouched for.</param>
    public SliceStates(string model, int slices, SliceSet held, SliceSet trash, SliceSet doubted)
    {
        (_model, _states) = (model, new SliceState[slices]);
        for (var slice = 0; slice < slices; slice++)
            _states[slice] = held.Contains(slice) ? SliceState.Held
                : trash.Contains(slice) ? SliceState.Trash
                : doubted.Contains(slice) ? SliceState.Doubted : SliceState.Missing;
        _sets = [.. Enum.GetValues<SliceState>().Select(state =>
            SliceSet.Of(Enumerable.Range(0, slices).Where(slice => _states[slice] == state)))];
    }

    /// <summary>Of a model of which nothing is here.</summary>
    public static SliceStates AllMissing(Entry entry) =>
        new(entry.Model, entry.Slices, SliceSet.Empty, SliceSet.Empty, SliceSet.Empty);

    /// <summary>The state of one slice.</summary>
    public SliceState this[int slice] => _states[slice];

    /// <summary>The slices in one state.</summary>
    public SliceSet In(SliceState state) => Volatile.Read(ref _sets[(int)state]);

    /// <summary>Whether a slice may go from one state to another.</summary>
    public static bool Allows(SliceState from, SliceState to) => from switch
    {
        // Securing: a check of the folder has found all of its pieces there.
        SliceState.Missing => to is SliceState.Reading or SliceState.Fetching or SliceState.Securing,
        SliceState.Reading => to is SliceState.Fetching or SliceState.Missing,
        // Doubted: another model with the same file may have mended it.
        SliceState.Fetching => to is SliceState.Securing or SliceState.Missing or SliceState.Doubted,
        SliceState.Securing => to is SliceState.Held or SliceState.Missing,
        SliceState.Held => to is SliceState.Doubted or SliceState.Trash or SliceState.Missing,
        // Fetching: what was bad of it. Securing: an owner's file that is right, which nobody writes to.
        SliceState.Doubted => to is SliceState.Fetching or SliceState.Securing or SliceState.Missing,
        SliceState.Trash => to is SliceState.Held or SliceState.Missing,
        _ => false,
    };

    /// <summary>A slice goes to another state.</summary>
    /// <exception cref="InvalidOperationException">It cannot go there from where it is.</exception>
    public void Move(int slice, SliceState to)
    {
        var from = _states[slice];
        if (!Allows(from, to))
            throw new InvalidOperationException($"{_model}: slice {slice} cannot go from {from} to {to}");
        _states[slice] = to;
        Volatile.Write(ref _sets[(int)to], _sets[(int)to].With(slice));
        Volatile.Write(ref _sets[(int)from], _sets[(int)from].Without(slice));
    }
}
