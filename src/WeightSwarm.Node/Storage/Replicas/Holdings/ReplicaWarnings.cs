using System.Collections.Concurrent;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Problems with this machine's replicas, at most one per kind and subject. Thread-safe.</summary>
internal sealed class ReplicaWarnings(TimeProvider time) : IDiagnosticSource
{
    // Errors whose cause cannot be checked are reported until they have not recurred for this long.
    private static readonly TimeSpan _openFilesQuietTime = TimeSpan.FromMinutes(2),
        _errorQuietTime = TimeSpan.FromDays(1);

    private readonly ConcurrentDictionary<(DiagnosticKind Kind, string About), Warning> _warnings = new();

    internal IReadOnlyCollection<Diagnostic> All => [.. _warnings.Values.Select(warning => warning.Diagnostic)];

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => All;

    internal static DiagnosticKind GetFileErrorKind(bool inPlace) =>
        inPlace ? DiagnosticKinds.FolderChanged : DiagnosticKinds.FilesRefused;

    /// <summary>Returns the subject of a problem with one slice in a model's folder.</summary>
    internal static string FormatSlice(string folder, int slice) => $"{folder} slice {slice}";

    /// <summary>
    /// Raises or replaces a problem. Returns false if its text is unchanged. <paramref name="isResolved"/>, if given,
    /// returns whether the cause has gone.
    /// </summary>
    internal bool Set(Diagnostic diagnostic, Hash256? model = null, Func<bool>? isResolved = null)
    {
        var key = (diagnostic.Kind, diagnostic.About);
        var isNew = _warnings.GetValueOrDefault(key)?.Diagnostic.Text != diagnostic.Text;
        _warnings[key] = new Warning(diagnostic, model, isResolved);
        return isNew;
    }

    /// <summary>Reports a failed file operation in a model's folder, with the remedy that fits the error.</summary>
    /// <param name="folder">The model's save folder.</param>
    /// <param name="problem">What failed; the error's message is appended.</param>
    /// <param name="error">The cause.</param>
    /// <param name="file">The affected file, if known.</param>
    /// <param name="inPlace">Whether the files are the user's own.</param>
    internal void SetFileError(
        string folder, string problem, Exception error, string? file = null, bool inPlace = false)
    {
        // The folder is reported as unavailable, and the operation is repeated when it returns.
        if (error is VolumeNotRespondingException) return;
        var (kind, text) = (GetFileErrorKind(inPlace), $"{problem}: {error.Message}");
        if (Disk.Classify(error) == DiskError.TooManyOpenFiles) SetTooManyOpenFiles(text);
        else if (Disk.Classify(error) == DiskError.AccessDenied
            && (file ?? FileAccessCheck.FindUnwritable(folder)) is { } path
            && FileAccessCheck.IsWriteDenied(path) && DonationStructure.SuggestAccess(folder, path) is { } fix)
            Set(new(kind, folder, text, $"To fix this, {fix}"), isResolved: () => !FileAccessCheck.IsWriteDenied(path));
        else
            Set(new(kind, folder, text,
                $"Nodes that have space replace any lost data; check `sudo dmesg`{ContainerEnvironment.OnHost} for " +
                "disk errors"),
                isResolved: After(_errorQuietTime));
    }

    internal void SetTooManyOpenFiles(string detail) => Set(
        new(DiagnosticKinds.TooManyOpenFiles, "", $"The daemon has run out of file descriptors: {detail}",
            $"No data is lost; {FileAccessCheck.OpenFileLimitRemedy}"),
        isResolved: After(_openFilesQuietTime));

    /// <summary>Returns false if there was no such warning.</summary>
    internal bool Clear(DiagnosticKind kind, string about) => _warnings.TryRemove((kind, about), out _);

    internal void ClearModel(Hash256 model) => ClearAll(warning => warning.Model == model);

    /// <summary>Clears the warnings about a model's folder in a donation, and about its slices.</summary>
    internal void ClearFolder(string folder) =>
        // Such a folder is named after a hash, so no other folder's name starts with its name.
        ClearAll(warning => warning.Diagnostic.About.StartsWith(folder, StringComparison.Ordinal));

    /// <summary>Clears the warnings about a donated folder's space and models.</summary>
    internal void ClearDonation(string path)
    {
        ClearFolder(DonationStructure.GetModelsFolder(path) + "/");
        Clear(DiagnosticKinds.DiskFull, path);
    }

    /// <summary>Clears the warnings whose cause has gone. May read file metadata.</summary>
    internal void ClearResolved() => ClearAll(warning => warning.IsResolved?.Invoke() == true);

    private void ClearAll(Func<Warning, bool> condition)
    {
        foreach (var entry in _warnings.Where(entry => condition(entry.Value))) _warnings.TryRemove(entry);
    }

    private Func<bool> After(TimeSpan quietTime)
    {
        var started = time.GetTimestamp();
        return () => time.GetElapsedTime(started) >= quietTime;
    }

    private sealed record Warning(Diagnostic Diagnostic, Hash256? Model, Func<bool>? IsResolved);
}
