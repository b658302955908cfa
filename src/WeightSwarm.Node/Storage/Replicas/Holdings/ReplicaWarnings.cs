using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>A problem with replicas on this machine.</summary>
/// <param name="Subject">The subject of the warning.</param>
/// <param name="Text">A sentence that names the item and the value, without a full stop.</param>
/// <param name="Remedy">The fix, in the same form, with commands in backticks.</param>
/// <param name="Model">The affected model; null if the warning is not about one model.</param>
internal sealed record ReplicaWarning(
    ReplicaWarnings.ReplicaWarningSubject Subject, string Text, string Remedy, Hash256? Model);

/// <summary>Active warnings about this machine's replicas, at most one per subject. Thread-safe.</summary>
internal sealed class ReplicaWarnings
{
    private readonly ConcurrentDictionary<ReplicaWarningSubject, ReplicaWarning> _warnings = new();

    internal IReadOnlyCollection<ReplicaWarning> All => [.. _warnings.Values];

    /// <summary>Sets or replaces the warning for a subject. Returns false if its text is unchanged.</summary>
    internal bool Set(ReplicaWarningSubject subject, string text, string remedy, Hash256? model = null)
    {
        var isNew = !_warnings.TryGetValue(subject, out var old) || old.Text != text;
        _warnings[subject] = new ReplicaWarning(subject, text, remedy, model);
        return isNew;
    }

    /// <summary>Clears the warning for a subject, and returns whether there was one.</summary>
    internal bool Clear(ReplicaWarningSubject subject) => _warnings.TryRemove(subject, out _);

    /// <summary>Clears all warnings about a model.</summary>
    internal void ClearModel(Hash256 model)
    {
        foreach (var (subject, warning) in _warnings)
            if (warning.Model == model)
                Clear(subject);
    }

    /// <summary>The subject of a warning.</summary>
    internal abstract record ReplicaWarningSubject;

    /// <summary>The files of a model in a folder.</summary>
    internal sealed record ModelFilesSubject(string Folder) : ReplicaWarningSubject;

    /// <summary>A corrupt slice in a folder.</summary>
    internal sealed record CorruptSliceSubject(string Folder, int Slice) : ReplicaWarningSubject;

    /// <summary>A donation whose volume is full.</summary>
    internal sealed record FullVolumeSubject(Guid Donation) : ReplicaWarningSubject;

    /// <summary>Files left in a folder after the donation was given back to its owner.</summary>
    internal sealed record LeftoverFilesSubject(string Folder) : ReplicaWarningSubject;
}
