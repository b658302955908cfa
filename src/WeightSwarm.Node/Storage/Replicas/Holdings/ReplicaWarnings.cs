using System.Collections.Concurrent;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// A problem with replicas on this machine. The text states what is affected and how. Text and remedy are sentences
/// without a full stop, with commands in backticks. The model is null unless the warning is about one model.
/// <c>IsResolved</c>, if given, returns whether the cause has gone.
/// </summary>
internal sealed record ReplicaWarning(
    ReplicaWarnings.ReplicaProblem Subject, string Text, string Remedy, Hash256? Model, Func<bool>? IsResolved);

/// <summary>Active warnings about this machine's replicas, at most one per subject. Thread-safe.</summary>
internal sealed class ReplicaWarnings(TimeProvider time)
{
    // Errors whose cause cannot be checked are reported until they have not recurred for this long.
    private static readonly TimeSpan _openFilesQuietTime = TimeSpan.FromMinutes(2),
        _errorQuietTime = TimeSpan.FromDays(1);

    private readonly ConcurrentDictionary<ReplicaProblem, ReplicaWarning> _warnings = new();

    internal IReadOnlyCollection<ReplicaWarning> All => [.. _warnings.Values];

    /// <summary>Sets or replaces the warning for a subject. Returns false if its text is unchanged.</summary>
    internal bool Set(
        ReplicaProblem subject, string text, string remedy, Hash256? model = null, Func<bool>? isResolved = null)
    {
        var isNew = !_warnings.TryGetValue(subject, out var old) || old.Text != text;
        _warnings[subject] = new ReplicaWarning(subject, text, remedy, model, isResolved);
        return isNew;
    }

    /// <summary>Reports a failed file operation in a model's folder, with the remedy that fits the error.</summary>
    /// <param name="folder">The model's save folder.</param>
    /// <param name="problem">What failed; the error's message is appended.</param>
    /// <param name="error">The cause.</param>
    /// <param name="file">The affected file, if known.</param>
    internal void SetFileError(string folder, string problem, Exception error, string? file = null)
    {
        // The folder is reported as unavailable, and the operation is repeated when it returns.
        if (error is VolumeNotRespondingException) return;
        var (subject, text) = (new FileIoProblem(folder), $"{problem}: {error.Message}");
        if (DiskErrorClassifier.IsOutOfDescriptors(error)) SetTooManyOpenFiles(text);
        else if (DiskErrorClassifier.IsAccessDenied(error)
            && (file ?? FileAccessCheck.FindUnwritable(folder)) is { } path
            && FileAccessCheck.IsWriteDenied(path) && DonatedFolderStructure.SuggestAccess(folder, path) is { } fix)
            Set(subject, text, $"To fix this, {fix}", isResolved: () => !FileAccessCheck.IsWriteDenied(path));
        else
            Set(subject, text,
                $"Other nodes will replace any lost data; check `sudo dmesg`{ContainerEnvironment.OnHost} for " +
                "disk errors",
                isResolved: After(_errorQuietTime));
    }

    internal void SetTooManyOpenFiles(string detail) => Set(
        new TooManyOpenFilesProblem(), $"The daemon has run out of file descriptors: {detail}",
        $"No data is lost; {FileAccessCheck.OpenFileLimitRemedy}", isResolved: After(_openFilesQuietTime));

    /// <summary>Returns false if there was no such warning.</summary>
    internal bool Clear(ReplicaProblem subject) => _warnings.TryRemove(subject, out _);

    internal void ClearModel(Hash256 model) => ClearAll(warning => warning.Model == model);

    /// <summary>Clears the warnings about a model's folder, or about all models in a donated folder.</summary>
    internal void ClearFolder(string folder) => ClearAll(
        warning => warning.Subject is ModelFolderProblem each && DonatedFolderPaths.IsWithin(each.Folder, folder));

    /// <summary>Clears the warnings whose cause has gone. May read file metadata.</summary>
    internal void ClearResolved() => ClearAll(warning => warning.IsResolved?.Invoke() == true);

    private void ClearAll(Func<ReplicaWarning, bool> condition)
    {
        foreach (var entry in _warnings.Where(entry => condition(entry.Value))) _warnings.TryRemove(entry);
    }

    private Func<bool> After(TimeSpan quietTime)
    {
        var started = time.GetTimestamp();
        return () => time.GetElapsedTime(started) >= quietTime;
    }

    internal abstract record ReplicaProblem;

    internal abstract record ModelFolderProblem(string Folder) : ReplicaProblem;

    internal sealed record FileIoProblem(string Folder) : ModelFolderProblem(Folder);

    internal sealed record UnreadableFilesProblem(string Folder) : ModelFolderProblem(Folder);

    internal sealed record MissingFilesProblem(string Folder) : ModelFolderProblem(Folder);

    internal sealed record CorruptSliceProblem(string Folder, int Slice) : ModelFolderProblem(Folder);

    internal sealed record DiskFullProblem(Guid Donation) : ReplicaProblem;

    /// <summary>A donated folder or the database was rolled back, so the folder is being verified again.</summary>
    internal sealed record BackupRollbackProblem(string Folder) : ReplicaProblem;

    internal sealed record TooManyOpenFilesProblem : ReplicaProblem;

    /// <summary>Files remain in a folder that is no longer donated.</summary>
    internal sealed record LeftoverFilesProblem(string Folder) : ReplicaProblem;
}
