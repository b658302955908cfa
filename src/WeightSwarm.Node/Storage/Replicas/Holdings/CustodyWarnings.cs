using System.Collections.Concurrent;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>One thing that went wrong with copies on this machine.</summary>
/// <param name="About">What it is about.</param>
/// <param name="Text">A sentence that names the thing and the value, without its full stop.</param>
/// <param name="Remedy">The same of what mends it, with commands in backticks.</param>
/// <param name="Model">Whose copies; null: it is not about one model.</param>
internal sealed record CustodyWarning(CustodyWarnings.Matter About, string Text, string Remedy, Hash256? Model);

/// <summary>
/// What the owner ought to know about the copies on this machine, in words: one warning for each matter, until that is
/// over. May be used from any thread.
/// </summary>
internal sealed class CustodyWarnings
{
    private readonly ConcurrentDictionary<Matter, CustodyWarning> _warnings = new();

    /// <summary>Every warning that stands now.</summary>
    internal IReadOnlyCollection<CustodyWarning> All => [.. _warnings.Values];

    /// <summary>Warns; an earlier warning of the same matter is replaced. False when it said the same.</summary>
    internal bool Set(Matter matter, string text, string remedy, Hash256? model = null)
    {
        var isNew = !_warnings.TryGetValue(matter, out var old) || old.Text != text;
        _warnings[matter] = new CustodyWarning(matter, text, remedy, model);
        return isNew;
    }

    /// <summary>The matter is over; whether there was a warning.</summary>
    internal bool End(Matter matter) => _warnings.TryRemove(matter, out _);

    /// <summary>Whatever there was to say about a model is over.</summary>
    internal void EndOf(Hash256 model)
    {
        foreach (var (matter, warning) in _warnings)
            if (warning.Model == model)
                End(matter);
    }

    /// <summary>What a warning is about.</summary>
    internal abstract record Matter;

    /// <summary>The files of a model in a folder.</summary>
    internal sealed record Files(string Folder) : Matter;

    /// <summary>Bytes of one slice in a folder that are not right.</summary>
    internal sealed record Damage(string Folder, int Slice) : Matter;

    /// <summary>A donation whose volume is full.</summary>
    internal sealed record Space(Guid Donation) : Matter;

    /// <summary>Files that stay in a donation that was given back.</summary>
    internal sealed record LeftBehind(string Folder) : Matter;
}
