using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

public sealed class SimulatedAddingTests : EngineAddingContract<SimulatedTestFactory>;

public sealed class SimulatedFetchingTests : EngineFetchingContract<SimulatedTestFactory>;

public sealed class SimulatedStorageTests : EngineStorageContract<SimulatedTestFactory>;

/// <summary>Creates engines that communicate in memory.</summary>
public sealed class SimulatedTestFactory : ITestEngineFactory
{
    private readonly SimulatedSwarm _swarm = new();

    public Task<ITorrentEngine> CreateAsync() => Task.FromResult<ITorrentEngine>(new SimulatedTorrentEngine(_swarm));
}
