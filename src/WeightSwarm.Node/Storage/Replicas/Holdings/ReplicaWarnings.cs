using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// A problem with replicas on this machine. The text names the item and the value. Text and remedy are sentences
/// without a full stop, with commands in backticks. The model is null unless the warning is about one model.
/// </summary>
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

    internal void ClearModel(Hash256 model)
    {
        foreach (var (subject, warning) in _warnings)
            if (warning.Model == model)
                Clear(subject);
    }

    internal abstract record ReplicaWarningSubject;

    internal sealed record ModelFilesSubject(string Folder) : ReplicaWarningSubject;

    internal sealed record CorruptSliceSubject(string Folder, int Slice) : ReplicaWarningSubject;

    internal sealed record FullVolumeSubject(Guid Donation) : ReplicaWarningSubject;

    /// <summary>Files left in a donated folder after its space was given back to the owner.</summary>
    internal sealed record LeftoverFilesSubject(string Folder) : ReplicaWarningSubject;
}
