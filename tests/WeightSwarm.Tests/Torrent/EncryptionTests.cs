using System.Net;
using System.Net.Sockets;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;
using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Records the line between two engines. One without a private torrent acts like an older node.</summary>
public sealed class EncryptionTests : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly List<EngineProbe> _probes = [];
    private readonly TestTorrent _torrent = TestTorrent.Typical(seed: 1);
    private readonly List<byte> _line = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var probe in _probes) await probe.DisposeAsync();
        _folder.Delete();
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Weights_AreReadableOnTheLine_OnlyIfNeitherSideIsPrivate(bool isHolderPrivate, bool isPeerPrivate)
    {
        _torrent.WriteTo(_folder.Make("holder"));
        var (holder, peer) = (await StartAsync("holder", isHolderPrivate), await StartAsync("peer", isPeerPrivate));
        using var tap = new TcpListener(IPAddress.Loopback, 0);
        tap.Start();
        _ = ForwardAsync(tap, holder.Address);

        await peer.Engine.ConnectPeerAsync(_torrent.Key, (IPEndPoint)tap.LocalEndpoint, default);
        await peer.WaitForPiecesAsync(_torrent.Key, _torrent.Pieces);

        byte[] line;
        lock (_line) line = [.. _line];
        var sample = _torrent.Files["weights-1.safetensors"][..32];
        Assert.Equal(!isHolderPrivate && !isPeerPrivate, line.AsSpan().IndexOf(sample) >= 0);
    }

    [Fact]
    public async Task PlainHandshake_IsRefused_UntilTheTorrentIsPublicAgain()
    {
        _torrent.WriteTo(_folder.Make("holder"));
        var holder = await StartAsync("holder", isPrivate: true);
        Assert.False(await AnswersPlainHandshakeAsync(holder));

        await holder.Engine.RemoveAsync(_torrent.Key, default);
        await holder.AddAndCheckAsync(Describe("holder", isPrivate: false));

        Assert.True(await AnswersPlainHandshakeAsync(holder));
    }

    [Fact]
    public void Toggle_RequiresEncryption_FromTheFirstPrivateTorrentUntilOnlyPublicOnesRemain()
    {
        List<string> applied = [];
        var toggle = new EncryptionToggle(applied.Add);

        toggle.OnAdding(isPrivate: true);
        toggle.OnRemoved(isPrivate: true);
        toggle.OnAdding(isPrivate: true);
        toggle.OnAdding(isPrivate: false);
        Assert.Equal([LibtorrentSettingsBuilder.FormatEncryption(isRequired: true)], applied);

        toggle.OnRemoved(isPrivate: true);
        Assert.Equal([LibtorrentSettingsBuilder.FormatEncryption(isRequired: false)], applied.Skip(1));
    }

    private TorrentSpec Describe(string folder, bool isPrivate) =>
        new() { Metainfo = _torrent.Metainfo, SaveFolder = _folder.Make(folder), Private = isPrivate };

    private async Task<EngineProbe> StartAsync(string folder, bool isPrivate)
    {
        _probes.Add(new EngineProbe(await LibtorrentEngine.CreateAsync(LibtorrentTestFactory.Options)));
        await _probes[^1].AddAndCheckAsync(Describe(folder, isPrivate));
        return _probes[^1];
    }

    private async Task<bool> AnswersPlainHandshakeAsync(EngineProbe holder)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(holder.Address);
        byte[] handshake =
        [
            19, .. "BitTorrent protocol"u8, .. new byte[8], .. Convert.FromHexString(_torrent.InfoHashV1),
            .. "test"u8, .. Guid.NewGuid().ToByteArray(),
        ];
        await client.GetStream().WriteAsync(handshake);
        try
        {
            return await client.GetStream().ReadAsync(new byte[1]) > 0;
        }
        catch (IOException)
        {
            return false;
        }
    }

    // Ends with an error when the listener is closed.
    private async Task ForwardAsync(TcpListener tap, IPEndPoint holder)
    {
        while (true)
        {
            using var from = await tap.AcceptTcpClientAsync();
            using var to = new TcpClient();
            await to.ConnectAsync(holder);
            await Task.WhenAny(from.GetStream().CopyToAsync(to.GetStream()), RecordAsync(to, from));
        }
    }

    private async Task RecordAsync(TcpClient source, TcpClient target)
    {
        var buffer = new byte[1 << 16];
        while (await source.GetStream().ReadAsync(buffer) is var count and > 0)
        {
            lock (_line) _line.AddRange(buffer.AsSpan(0, count));
            await target.GetStream().WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
