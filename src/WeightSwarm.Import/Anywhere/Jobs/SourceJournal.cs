using System.Text.Json;
using System.Text.Json.Serialization;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>A job's experience of a copy. The values are stored, and a copy's state only rises.</summary>
internal enum SourceTrust
{
    Listed,
    HasSent,
    Refuted,
}

/// <summary>The wanted files of one copy, at whichever address.</summary>
/// <param name="Key">Identifies the torrent and the list of files.</param>
/// <param name="Paths">The files.</param>
/// <param name="HasPlainRevision">Whether exactly these files are catalogued under the commit without a suffix.</param>
/// <param name="Licence">The holder's unchecked claim.</param>
/// <param name="State">The experience so far.</param>
internal sealed record SavedSource(string Key, string[] Paths, bool HasPlainRevision, string Licence, SourceTrust State)
{
    public static string GetKey(string torrent, IEnumerable<ManifestFile> files) =>
        $"{torrent} {Manifest.FromFiles(files).Hash}";

    public static SavedSource From(FoundCopy copy) => new(
        GetKey($"{copy.Commit.ModelId}", copy.Coverage.Files), [.. copy.Coverage.Files.Select(file => file.Path)],
        ModelName.IsCommit(copy.Commit.Revision) && copy.Coverage.Files.Length == copy.Commit.Files,
        copy.Commit.Entry.Licence, SourceTrust.Listed);
}

/// <summary>
/// Remembers across restarts which files a job's sources listed, so that it can tell an absent holder from a lost file.
/// Thread-safe.
/// </summary>
/// <param name="path">The file that stores them; null to keep them only in memory.</param>
internal sealed class SourceJournal(string? path)
{
    private const int MaxSources = 32;

    private readonly Lock _lock = new();
    private readonly string? _path = path;
    private volatile SourceJournalFile _saved = Read(path) ?? new([], 0, null);

    /// <summary>The first valid licence that an unrefuted holder claims, preferring senders; may be empty.</summary>
    public string Licence =>
        Unrefuted.Select(source => ParseLicence(source.Licence)).FirstOrDefault(id => id.Length > 0) ?? "";

    private IEnumerable<SavedSource> Unrefuted => _saved.Sources.Where(source => source.State != SourceTrust.Refuted);

    /// <summary>Adds sources or raises their states. Writes to the disk only if that changes anything.</summary>
    public void Record(IEnumerable<SavedSource> sources)
    {
        lock (_lock)
        {
            var merged = _saved.Sources.Concat(sources).OrderByDescending(source => source.State)
                .DistinctBy(source => source.Key);
            // Liars must not displace a holder that has sent data.
            var kept = merged.OrderByDescending(source => source.State == SourceTrust.HasSent)
                .Take(MaxSources).ToArray();
            if (!kept.SequenceEqual(_saved.Sources)) Save(_saved with { Sources = kept });
        }
    }

    /// <summary>Returns when the wait began. It begins again if the job has more files, or has advanced.</summary>
    public DateTimeOffset RecordWait(int files, bool hasAdvanced, DateTimeOffset now)
    {
        lock (_lock)
        {
            var isSameWait = !hasAdvanced && files <= _saved.Files;
            if (isSameWait && _saved.WaitingSince is { } since && since <= now) return since;
            Save(_saved with { Files = files, WaitingSince = now });
            return now;
        }
    }

    public void Clear()
    {
        lock (_lock) Save(new([], 0, null));
    }

    public bool IsRefuted(string key) =>
        _saved.Sources.Any(source => source.Key == key && source.State == SourceTrust.Refuted);

    /// <summary>Lists the missing files of copies that have sent data, or that are absent by their key.</summary>
    public HashSet<string> ListAwaited(IEnumerable<string> arrived, Func<string, bool> isAbsent) =>
    [
        .. Unrefuted.Where(source => source.State == SourceTrust.HasSent || isAbsent(source.Key))
            .SelectMany(source => source.Paths).Except(arrived),
    ];

    /// <summary>Chooses the revision under which files of a commit are catalogued.</summary>
    public (string Revision, ModelFileSetCompleteness Extent) ChooseRevision(string commit, CommitCoverage coverage)
    {
        var paths = coverage.Files.Select(file => file.Path).ToHashSet();
        var isWhole = coverage.Missing.IsEmpty && paths.SetEquals(coverage.Paths);
        if (isWhole) return (commit, ModelFileSetCompleteness.Commit);
        // A partial copy keeps the form of its revision, on which the name of its torrent and so its ID depend.
        return Unrefuted.FirstOrDefault(source => paths.SetEquals(source.Paths)) is { HasPlainRevision: true }
            ? (commit, ModelFileSetCompleteness.Unconfirmed)
            : (CommitSubsetRevisionName.GetRevision(commit, paths), ModelFileSetCompleteness.Selection);
    }

    private void Save(SourceJournalFile next)
    {
        if (_path is not null)
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(next, SourceJournalJsonContext.Default.SourceJournalFile);
            DiskFiles.WriteAtomically(_path, json, UnixFileMode.UserRead | UnixFileMode.UserWrite, replace: true);
        }
        _saved = next;
    }

    private static SourceJournalFile? Read(string? file)
    {
        if (file is null || !DiskFiles.FileExists(file)) return null;
        try
        {
            var json = DiskFiles.ReadAllBytes(file);
            return JsonSerializer.Deserialize(json, SourceJournalJsonContext.Default.SourceJournalFile);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string ParseLicence(string claimed)
    {
        try
        {
            return new AddOptions { Licence = claimed }.ParseLicence();
        }
        catch (CommandException)
        {
            return "";
        }
    }
}

/// <summary>The stored journal. <c>Files</c> had arrived when the wait began.</summary>
internal sealed record SourceJournalFile(
    [property: JsonPropertyName("Offers")] SavedSource[] Sources, int Files, DateTimeOffset? WaitingSince);

[JsonSerializable(typeof(SourceJournalFile))]
internal sealed partial class SourceJournalJsonContext : JsonSerializerContext;
