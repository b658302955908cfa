using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

public sealed class SimulatedAddingTests : EngineAddingContract<SimulatedMaker>;

public sealed class SimulatedFetchingTests : EngineFetchingContract<SimulatedMaker>;

public sealed class SimulatedKeepingTests : EngineKeepingContract<SimulatedMaker>;

/// <summary>Creates engines that communicate in memory.</summary>
public sealed class SimulatedMaker : IEngineMaker
{
    private readonly SimulatedSwarm _swarm = new();

    public Task<ITorrentEngine> CreateAsync() => Task.FromResult<ITorrentEngine>(new SimulatedTorrentEngine(_swarm));
}
