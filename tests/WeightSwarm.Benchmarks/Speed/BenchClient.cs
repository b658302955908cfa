using System.Diagnostics;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>A BitTorrent client under test, with several seeder processes and one leecher.</summary>
internal abstract class BenchClient(string name, Payload payload) : IAsyncDisposable
{
    private readonly List<PeerProcess> _seeders = [];

    public string Name => name;

    /// <summary>Whether the client is too slow to measure in every round.</summary>
    public virtual bool OnceOnly => false;

    protected Payload Payload => payload;

    /// <summary>Starts seeders and waits until they have verified their data.</summary>
    public async Task StartSeedersAsync(int count)
    {
        for (var i = 0; i < count; i++) _seeders.Add(await StartSeederAsync(i));
    }

    /// <summary>Closes the seeders' files so that they can be evicted from the page cache.</summary>
    public virtual Task PauseSeedersAsync(IReadOnlyList<PeerProcess> seeders) => Task.CompletedTask;

    /// <summary>Reopens the seeders' files.</summary>
    public virtual void ResumeSeeders(IReadOnlyList<PeerProcess> seeders)
    {
    }

    /// <summary>Fetches everything into an empty folder.</summary>
    public async Task<Transfer> FetchAsync(string target, int round, TimeSpan timeLimit, Action prepare)
    {
        await PauseSeedersAsync(_seeders);
        prepare();
        ResumeSeeders(_seeders);
        await using var leecher = await StartLeecherAsync(target);
        PeerProcess[] all = [leecher, .. _seeders];
        var before = all.Sum(peer => peer.GetCpuSeconds());
        var start = Stopwatch.GetTimestamp();
        Connect(leecher, _seeders);
        var cpu = 0.0;
        while (!IsFinished(leecher, target))
        {
            cpu = Math.Max(cpu, all.Sum(peer => peer.GetCpuSeconds()) - before);
            if (Stopwatch.GetElapsedTime(start) is { } now && now > timeLimit)
                return new Transfer(
                    name, round, (long)(payload.Files.Bytes * GetProgress(leecher)), now.TotalSeconds, cpu, Cut: true);
            if (leecher.HasExited && !IsFinished(leecher, target))
                throw new InvalidOperationException($"{name} exited: {leecher.Tail}");
            await Pause.BetweenPollsAsync();
        }
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        return new Transfer(name, round, payload.Files.Bytes, seconds, cpu, Cut: false);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var seeder in _seeders) await seeder.DisposeAsync();
    }

    protected abstract Task<PeerProcess> StartSeederAsync(int number);

    /// <summary>Starts a leecher and waits until it is ready. Timing starts afterwards.</summary>
    protected abstract Task<PeerProcess> StartLeecherAsync(string target);

    /// <summary>Connects the leecher to the seeders, unless they discover each other.</summary>
    protected virtual void Connect(PeerProcess leecher, IReadOnlyList<PeerProcess> seeders)
    {
    }

    /// <summary>Whether all data has been written to the files.</summary>
    protected abstract bool IsFinished(PeerProcess leecher, string target);

    /// <summary>Returns the progress from 0 to 1, for a fetch stopped at the time limit.</summary>
    protected abstract double GetProgress(PeerProcess leecher);
}
