using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Creates the engines for one test. They can reach each other on 127.0.0.1.</summary>
public interface ITestEngineFactory
{
    Task<ITorrentEngine> CreateAsync();
}

/// <summary>
/// Base of the three contracts that every <see cref="ITorrentEngine"/> must satisfy. Provides engines and a test
/// torrent. Each engine implementation has one subclass per contract.
/// </summary>
/// <typeparam name="TMaker">Creates the engines under test.</typeparam>
public abstract class EngineContract<TMaker> : IAsyncDisposable
    where TMaker : ITestEngineFactory, new()
{
    private readonly TMaker _factory = new();
    private readonly List<EngineProbe> _probes = [];

    private protected TempFolder Folder { get; } = new();

    private protected TestTorrent Torrent { get; } = TestTorrent.Typical(seed: 20);

    public async ValueTask DisposeAsync()
    {
        foreach (var probe in _probes)
            await probe.DisposeAsync();
        Folder.Delete();
        GC.SuppressFinalize(this);
    }

    private protected async Task<EngineProbe> StartAsync()
    {
        var probe = new EngineProbe(await _factory.CreateAsync());
        _probes.Add(probe);
        return probe;
    }

    private protected async Task<EngineProbe> StartSeederAsync(string folder = "seeder")
    {
        Torrent.WriteTo(Folder.Make(folder));
        var seeder = await StartAsync();
        await seeder.AddAndCheckAsync(Spec(folder) with { ReadOnly = true });
        return seeder;
    }

    private protected TorrentSpec Spec(string folder) => new()
    {
        Metainfo = Torrent.Metainfo,
        SaveFolder = Folder.Make(folder),
    };

    private protected byte[] Priorities(params int[] wanted)
    {
        var priorities = new byte[Torrent.Pieces];
        foreach (var piece in wanted)
            priorities[piece] = 1;
        return priorities;
    }

    private protected bool[] Pieces(params int[] present)
    {
        var pieces = new bool[Torrent.Pieces];
        foreach (var piece in present)
            pieces[piece] = true;
        return pieces;
    }

    private protected void AssertSameFiles(string folder)
    {
        foreach (var (path, content) in Torrent.Files)
            Assert.True(File.ReadAllBytes(Torrent.GetPath(folder, path)).AsSpan().SequenceEqual(content), path);
    }
}
