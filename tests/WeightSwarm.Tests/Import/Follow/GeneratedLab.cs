using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Follow;

/// <summary>A state of a repository. It is incomplete while its weights, or some of its shards, are missing.</summary>
internal sealed record LabCommit(string Id, ImmutableArray<HubFile> Files, bool IsComplete)
{
    public IEnumerable<string> Weights => Files.Select(file => file.Sha256).Where(hash => hash.Length > 0);

    public long Bytes => Files.Sum(file => file.Bytes);

    public List<ManifestFile> ListManifestFiles() =>
        [.. Files.Select(file => new ManifestFile(file.Path, file.Bytes, GetHash(file), GetHash(file)))];

    /// <summary>A small file has only a Git id in the listing, from which its content follows here.</summary>
    public static Hash256 GetHash(HubFile file) => file.Sha256.Length > 0
        ? new(Convert.FromHexString(file.Sha256)) : Hash256.Compute(Convert.FromHexString(file.GitId));
}

/// <summary>A repository on the generated hub.</summary>
internal sealed class LabRepository(string id, string name, long createdMs)
{
    public string Id => id;
    public long CreatedMs => createdMs;
    public List<string> Names { get; } = [name];
    public string Name => Names[^1];

    /// <summary>Every head in order, with the time at which it became that.</summary>
    public List<(LabCommit Commit, long SinceMs)> Heads { get; } = [];

    public LabCommit Head => Heads[^1].Commit;
    public string Tag { get; init; } = "MIT";

    /// <summary>The text of LICENSE; null if there is no such file.</summary>
    public string? LicenceText { get; init; }

    public bool IsGated { get; init; }
    public bool IsOld { get; init; }
    public bool IsStrangers { get; init; }

    /// <summary>Whether the rule has to publish it, by its licence, gate, owner and name.</summary>
    public bool IsAcceptable { get; init; } = true;

    public bool IsPrivate { get; set; }
    public bool IsDeleted { get; set; }

    /// <summary>A commit whose files the hub lists but fails to serve; usually null.</summary>
    public string? BrokenCommit { get; set; }

    public bool IsPublic => !IsPrivate && !IsDeleted && Heads.Count > 0;
}

/// <summary>A year in the life of a lab and its hub, generated from a seed. Times are Unix milliseconds.</summary>
internal sealed class GeneratedLab : IRepositoryLister
{
    public const long Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour, StartMs = 1_800_000_000_000;
    public const long EndMs = StartMs + 365 * Day, GB = 1_000_000_000;

    // Nineteen real histories had 161 lasting commits for 40 sets of weights. This gives the lab the same rate.
    private const int MaxCardEdits = 6;

    private readonly Random _random;
    private readonly PriorityQueue<Action, (long AtMs, int Order)> _events = new();
    private string _organisation = "lab";
    private int _next, _outages;

    public GeneratedLab(int seed)
    {
        _random = new Random(seed);
        for (var i = 0; i < 30; i++) AddOldModel();
        for (var i = 0; i < 30; i++) At(Between(StartMs + Hour, EndMs - 40 * Day), Release);
        for (var i = 0; i < 20; i++) Interrupt(Between(StartMs + Hour, EndMs), Between(Minute, i < 3 ? Day : Hour));
        // A rate limit lasts until its window of five minutes ends.
        for (var i = 0; i < 60; i++) Interrupt(Between(StartMs + Hour, EndMs), Between(1_000, 5 * Minute));
        if (Chance(50)) At(Between(StartMs + Day, EndMs), RenameLab);
    }

    public long NowMs { get; private set; } = StartMs;
    public List<LabRepository> Repositories { get; } = [];
    public bool IsReachable => _outages == 0;
    public long NextEventMs => _events.TryPeek(out _, out var next) ? next.AtMs : long.MaxValue;

    /// <summary>Runs the events up to a time, and calls <paramref name="observe"/> before and after each.</summary>
    public void AdvanceTo(long nowMs, Action observe)
    {
        while (NextEventMs <= nowMs)
        {
            NowMs = NextEventMs;
            observe();
            _events.Dequeue()();
            observe();
        }
        NowMs = nowMs;
        observe();
    }

    /// <summary>Finds a public repository by its name, or else by a redirect.</summary>
    public LabRepository? Find(string name) => Repositories.Find(one => one.IsPublic && one.Name == name)
        ?? Repositories.Find(one => one.IsPublic && one.Names.Contains(name));

    public Task<IReadOnlyList<ListedRepository>> ListAsync(FollowRule rule, CancellationToken cancellation)
    {
        CheckReachable();
        return Task.FromResult<IReadOnlyList<ListedRepository>>(
            [.. Repositories.Where(one => one.IsPublic && rule.Covers(one.Name)).Select(Describe)]);
    }

    public Task<ListedRepository?> DescribeAsync(string name, CancellationToken cancellation)
    {
        CheckReachable();
        return Task.FromResult(Find(name) is { } found ? Describe(found) : null);
    }

    public void CheckReachable()
    {
        if (!IsReachable) throw new CommandException(ErrorCode.HubUnreachable, "outage");
    }

    private static ListedRepository Describe(LabRepository one) =>
        new(one.Name, one.Head.Id, one.Tag, one.IsGated, 0, one.CreatedMs, one.Heads[^1].SinceMs) { Id = one.Id };

    private void AddOldModel()
    {
        var repository = new LabRepository(NewHex(), $"lab/old{_next}", StartMs - 400 * Day) { IsOld = true };
        Repositories.Add(repository);
        Commit(repository, CreateModel(shards: 4));
        if (Chance(20)) At(Between(StartMs + Day, EndMs), () => Correct(repository));
        EditCard(repository, Between(StartMs + Day, EndMs - 40 * Day));
        if (Chance(10)) At(Between(StartMs + Day, EndMs), () => Rename(repository));
    }

    private void Release()
    {
        var repository = CreateRepository();
        Repositories.Add(repository);
        var doneMs = _random.Next(5) switch
        {
            0 => UploadInCommits(repository, areShards: true),
            1 => UploadInCommits(repository, areShards: false),
            2 when Chance(40) => Train(repository),
            _ => UploadAtOnce(repository),
        };
        for (var i = _random.Next(4); i > 0; i--)
            At(doneMs += Between(10 * Minute, Chance(50) ? 3 * Hour : 9 * Day), () => Correct(repository));
        doneMs = EditCard(repository, doneMs);
        if (Chance(40))
            At(doneMs += Between(Hour, 5 * Day), () => Commit(
                repository, Chance(50) ? CreateModel(shards: 2) : Replace(repository.Head.Files, 0)));
        if (Chance(25)) At(doneMs += Between(Hour, 5 * Day), () => Revert(repository));
        if (Chance(15)) At(doneMs += Between(Minute, 5 * Day), () => Rename(repository));
        if (!Chance(25)) return;
        At(doneMs += Between(Minute, Chance(50) ? 3 * Hour : 5 * Day), () => repository.IsDeleted = true);
        if (Chance(40)) At(doneMs + Between(Minute, 5 * Day), () => TakeName(repository));
    }

    private LabRepository CreateRepository()
    {
        var (id, name) = (NewHex(), $"{_organisation}/m{_next}");
        return _random.Next(14) switch
        {
            0 => new(id, name, NowMs) { Tag = "LicenseRef-modified-mit", IsAcceptable = false },
            1 => new(id, name, NowMs) { Tag = "", IsAcceptable = false },
            2 => new(id, name, NowMs) { LicenceText = "Acme Research License\nNo resale.", IsAcceptable = false },
            3 => new(id, name, NowMs) { IsGated = true, IsAcceptable = false },
            4 => new(id, name + "-draft", NowMs) { IsAcceptable = false },
            5 or 6 => new(id, name, NowMs) { Tag = "", LicenceText = "Apache License\nVersion 2.0, January 2004" },
            _ => new(id, name, NowMs),
        };
    }

    private long UploadAtOnce(LabRepository repository)
    {
        Commit(repository, CreateModel(shards: 2));
        var doneMs = NowMs;
        if (Chance(20))
        {
            repository.IsPrivate = true;
            At(doneMs += Between(Hour, 20 * Day), () => repository.IsPrivate = false);
        }
        if (!Chance(10)) return doneMs;
        repository.BrokenCommit = repository.Head.Id;
        At(doneMs += Between(Hour, 2 * Day), () => Commit(repository, Replace(repository.Head.Files, 0)));
        return doneMs;
    }

    /// <summary>Uploads shards, which need each other, or quantisations, each of which is a complete model.</summary>
    private long UploadInCommits(LabRepository repository, bool areShards)
    {
        var (files, atMs) = (CreateModel(shards: _random.Next(3, 9)), NowMs);
        var weights = files.Count(file => file.Sha256.Length > 0);
        Commit(repository, files[weights..], isComplete: false);
        foreach (var count in Enumerable.Range(1, weights))
            At(
                atMs += Between(Minute, areShards ? 3 * Hour : 40 * Minute),
                () => Commit(repository, [.. files[..count], .. files[weights..]], !areShards || count == weights));
        return atMs;
    }

    private long Train(LabRepository repository)
    {
        var (atMs, periodMs) = (NowMs, Between(20 * Minute, Day));
        Commit(repository, CreateModel(shards: 1));
        for (var i = _random.Next(15, 30); i > 0; i--)
            At(atMs += periodMs, () => Commit(repository, Replace(repository.Head.Files, 0)));
        return atMs;
    }

    /// <summary>Schedules edits of the model card after a time, and returns the time of the last.</summary>
    private long EditCard(LabRepository repository, long atMs)
    {
        for (var i = _random.Next(MaxCardEdits + 1); i > 0; i--)
            At(
                atMs += Between(Hour, Chance(50) ? 6 * Hour : 4 * Day),
                () => Commit(repository, Replace(repository.Head.Files, repository.Head.Files.Length - 2)));
        return atMs;
    }

    private void Correct(LabRepository repository) =>
        Commit(repository, Replace(repository.Head.Files, repository.Head.Files.Length - 1));

    /// <summary>Returns to the previous files, by a new commit or by resetting the branch.</summary>
    private void Revert(LabRepository repository)
    {
        if (repository.Heads is not [.., ({ IsComplete: true } earlier, _), _] || earlier.Id == repository.BrokenCommit)
            return;
        if (Chance(50)) Commit(repository, earlier.Files);
        else repository.Heads.Add((earlier, NowMs));
    }

    private static void Rename(LabRepository repository) =>
        repository.Names.Add(repository.Name.Replace("/", "/v1-", StringComparison.Ordinal));

    private void RenameLab()
    {
        _organisation = "newlab";
        foreach (var repository in Repositories.Where(one => !one.IsDeleted))
            repository.Names.Add("new" + repository.Name);
    }

    private void TakeName(LabRepository deleted)
    {
        if (!deleted.Name.StartsWith(_organisation, StringComparison.Ordinal)) return;
        var repository = new LabRepository(NewHex(), deleted.Name, NowMs) { IsStrangers = true };
        Repositories.Add(repository);
        Commit(repository, CreateModel(shards: 1));
    }

    private void Interrupt(long atMs, long durationMs)
    {
        At(atMs, () => _outages++);
        At(atMs + durationMs, () => _outages--);
    }

    private ImmutableArray<HubFile> CreateModel(int shards) =>
    [
        .. Enumerable.Range(0, shards)
            .Select(i => new HubFile($"w{i}.safetensors", Between(GB / 2, 5 * GB), NewHex(), "")),
        new("config.json", 700, "", NewHex()), new("README.md", 9_000, "", NewHex()),
        new("chat_template.jinja", 4_000, "", NewHex()),
    ];

    private ImmutableArray<HubFile> Replace(ImmutableArray<HubFile> files, int index) => files.SetItem(
        index, files[index].Sha256.Length > 0
            ? files[index] with { Sha256 = NewHex() } : files[index] with { GitId = NewHex() });

    private void Commit(LabRepository repository, ImmutableArray<HubFile> files, bool isComplete = true) =>
        repository.Heads.Add((new(NewHex()[..40], files, isComplete), NowMs));

    private string NewHex() => Hash256.Compute(BitConverter.GetBytes(_next++)).ToString();

    private void At(long atMs, Action action) => _events.Enqueue(action, (atMs, _next++));

    private long Between(long min, long max) => _random.NextInt64(min, max);

    private bool Chance(int percent) => _random.Next(100) < percent;
}
