using WeightSwarm.Node.Reading;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Node.Reading;

public sealed class PieceBufferEngineTests : IDisposable
{
    private const int Pieces = 512, PieceBytes = 32 << 10;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Delete();

    /// <summary>The limit makes the download last until the engine has measured the holder's rate.</summary>
    [Fact]
    [Trait("takes", "medium")]
    public async Task SlowHolder_SendsUrgentPieces_BeforeTheirNeighbours()
    {
        var torrent = TestTorrent.Create(seed: 1, "model", PieceBytes, ("weights", Pieces * PieceBytes));
        torrent.WriteTo(_folder.Make("holder"));
        var options = LibtorrentTestFactory.Options;
        await using var holder = new EngineProbe(await LibtorrentEngine.CreateAsync(options));
        await using var reader = new EngineProbe(
            await LibtorrentEngine.CreateAsync(options with { Settings = PieceBuffer.EngineSettings }));
        await holder.Engine.SetLimitsAsync(uploadBytesPerSecond: 2_000_000, 0, default);
        await holder.AddAndCheckAsync(new() { Metainfo = torrent.Metainfo, SaveFolder = _folder.Make("holder") });
        var key = await reader.AddAndCheckAsync(new()
        {
            Metainfo = torrent.Metainfo,
            SaveFolder = _folder.Make("reader"),
            PiecePriorities = Enumerable.Range(0, Pieces).Select(piece => (byte)(2 - piece % 2)).ToArray(),
        });

        await reader.Engine.ConnectPeerAsync(key, holder.Address, default);
        await reader.WaitForPiecesAsync(key, Pieces / 2);

        // Pieces that arrive together may be verified in any order.
        Assert.DoesNotContain(reader.Verified(key).Take(Pieces * 3 / 8), piece => piece % 2 == 1);
    }
}
