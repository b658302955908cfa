using System.Text.Json;
using System.Text.Json.Serialization;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Keeps each follow rule and its progress in a file, so that they outlive the database. Thread-safe.
/// </summary>
public sealed class FollowStore
{
    private const UnixFileMode Mode0600 = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly Lock _lock = new();
    private readonly string _folder;
    private readonly Dictionary<Follower, FollowState> _saved = [];
    private readonly List<(string Path, string Error)> _unreadable = [];

    /// <summary>Loads the rules from the state folder.</summary>
    public FollowStore(StateFolder state)
    {
        _folder = Path.Combine(state.FolderPath, "follow");
        foreach (var path in Directory.Exists(_folder) ? Directory.GetFiles(_folder, "*.json") : [])
        {
            try
            {
                var stored = JsonSerializer.Deserialize(File.ReadAllBytes(path), FollowJsonContext.Default.FollowState);
                if (stored is null || GetPath(stored.Rule) != path)
                    throw new JsonException("it does not match its name");
                Register(new Follower(stored.Upgrade()), stored);
            }
            catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
            {
                _unreadable.Add((path, e.Message));
            }
        }
    }

    /// <summary>The rules, ordered by source.</summary>
    internal IReadOnlyList<Follower> All { get; private set; } = [];

    /// <inheritdoc cref="Downloads.Jobs.HubAddRequest.ReportedOwners"/>
    public IReadOnlyCollection<string> ListNewOwners() =>
    [
        .. All.SelectMany(rule => rule.State.Repositories.Values).Where(one => one.NewOwner is not null)
            .Select(one => one.Listed.Id ?? one.Name),
    ];

    /// <summary>The files that could not be loaded, and have been neither deleted nor replaced.</summary>
    internal IEnumerable<(string Path, string Error)> Unreadable =>
        _unreadable.Where(file => File.Exists(file.Path) && All.All(follower => GetPath(follower.Rule) != file.Path));

    internal Follower? Find(FollowRule rule) => All.FirstOrDefault(follower => follower.Rule.Key == rule.Key);

    /// <summary>Durably stores a new or changed rule, and only then applies it.</summary>
    internal void Put(Follower follower, Func<FollowState, FollowState> change)
    {
        lock (_lock)
        {
            var written = Write(change(follower.State));
            follower.Update(change);
            Register(follower, written);
        }
    }

    /// <summary>Writes the progress that has changed. The time of a check alone is not worth a write.</summary>
    internal void Flush(bool includeCheckTimes = false)
    {
        lock (_lock)
            foreach (var (follower, saved) in _saved.ToList())
                if (saved != (includeCheckTimes ? follower.State : follower.State with { CheckedMs = saved.CheckedMs }))
                    _saved[follower] = Write(follower.State);
    }

    internal void Remove(Follower follower)
    {
        lock (_lock)
        {
            if (!_saved.ContainsKey(follower)) return;
            ScratchFiles.Delete(GetPath(follower.Rule));
            FileFlusher.FlushFolder(_folder);
            _saved.Remove(follower);
            All = [.. All.Except([follower])];
        }
    }

    /// <summary>Continues a network's rules in its successor.</summary>
    public void MoveTo(NetworkId? successor, NetworkId? predecessor)
    {
        foreach (var follower in All.Where(follower => follower.State.Network == $"{predecessor}"))
            follower.Update(state => state.MoveTo($"{successor}"));
        Flush();
    }

    /// <summary>
    /// Adapts the rules from a backup, which has no downloads, and returns their sources. Times are Unix milliseconds.
    /// </summary>
    public IReadOnlyList<string> ResumeAfterRestore(long backupMs, long nowMs)
    {
        foreach (var follower in All)
            follower.Update(state => state.Change(repository => repository with { JobRevision = null }) with
            {
                Unrecorded = new(backupMs, nowMs),
            });
        Flush();
        return [.. All.Select(follower => follower.Rule.Source)];
    }

    private void Register(Follower follower, FollowState saved)
    {
        _saved[follower] = saved;
        All = [.. _saved.Keys.OrderBy(one => one.Rule.Source, StringComparer.OrdinalIgnoreCase)];
    }

    private FollowState Write(FollowState state)
    {
        Directory.CreateDirectory(_folder);
        var json = JsonSerializer.SerializeToUtf8Bytes(state, FollowJsonContext.Default.FollowState);
        AtomicFile.Write(GetPath(state.Rule), json, Mode0600, replace: true);
        return state;
    }

    private string GetPath(FollowRule rule) => Path.Combine(_folder, rule.Key + ".json");
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(FollowState))]
internal sealed partial class FollowJsonContext : JsonSerializerContext;
