using System.Diagnostics;
using System.Globalization;
using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Daemon.Hostile;
using WeightSwarm.IntegrationTests.Daemon.Support;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.Twins;

/// <summary>A testbed of real daemons, each on its own emulated machine.</summary>
internal sealed class RealStage : IPlannerStage
{
    private const string Model = "org/model", FileName = "weights.bin";
    private const int GossipPort = 6890;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(150);

    private readonly WorkFolder _work = new();
    private readonly Wan _wan;
    private readonly int _stranger;
    private readonly SortedDictionary<int, Machine> _machines = [];
    private readonly CancellationTokenSource _end = new();
    private readonly long _started = Stopwatch.GetTimestamp();
    private HostilePeer? _hostile;
    private Task _attack = Task.CompletedTask;

    private readonly byte[] _bytes;

    private RealStage(Wan wan, int nodes, int slices)
    {
        (_wan, _stranger, Slices) = (wan, nodes, slices);
        _bytes = new byte[slices * TwinSetting.SliceBytes];
        new Random(1).NextBytes(_bytes);
    }

    private sealed record Machine(DaemonProcess Daemon, GrpcChannel Channel, Control.ControlClient Control);

    public long NowMs => (long)Stopwatch.GetElapsedTime(_started).TotalMilliseconds;

    public static Task<RealStage> MakeAsync(int nodes) => MakeAsync(nodes, TwinSetting.Slices, TwinLinks.Bad);

    public static async Task<RealStage> MakeAsync(int nodes, int slices, TwinLinks links)
    {
        var stage = new RealStage(await Wan.MakeAsync(nodes), nodes, slices);
        try
        {
            for (var a = 0; a <= nodes; a++)
                for (var b = a + 1; b <= nodes; b++)
                    await stage._wan.LinkAsync(a, b, TwinSetting.LatencyMs(a, b), TwinSetting.LatencyMs(a, b) / 4);
            await stage._wan.LoseAsync(links.LostPerThousand);
            // Start the processes now so that their startup time is not measured.
            await stage.StartAsync(nodes);
            return stage;
        }
        catch
        {
            await stage.DisposeAsync();
            throw;
        }
    }

    public async Task JoinAsync(int node)
    {
        var control = _machines[node].Control;
        if (node == 0)
            await control.CreateNetworkAsync(new CreateNetworkRequest
            {
                Name = "twins",
                Copies = TwinSetting.Copies,
                Pace = TwinSetting.Policy.Timings.Name,
                Domains = "node",
                SliceBytes = (ulong)TwinSetting.SliceBytes,
            });
        else await control.JoinNetworkAsync(new JoinNetworkRequest { Invite = (await InviteAsync()).ToString() });
        await DonateAsync(node, TwinSetting.DonatedBytes);
    }

    public async Task AddAsync(int node, int copies = 0)
    {
        var folder = FolderOf(node);
        Directory.CreateDirectory(folder);
        await File.WriteAllBytesAsync(Path.Combine(folder, FileName), _bytes);
        if (node > 0) await UntilAsync("the model to be known", async () => (await LookAsync(node)).Copies >= 0);
        string[] licence = node > 0 ? [] : ["--licence", "MIT"];
        string[] wanted = copies == 0 ? [] : ["--copies", copies.ToString(CultureInfo.InvariantCulture)];
        await _machines[node].Daemon.AskAsync(["add", folder, "--name", Model, .. licence, .. wanted]);
    }

    public Task CutAsync(Func<int, int> sideOf) => _wan.CutAsync(sideOf);

    public async Task FloodAsync(int victim)
    {
        _hostile = new HostilePeer(
            new IPEndPoint(_wan.AddressOf(victim), GossipPort), (await InviteAsync()).Network, Garbage.ForgedRecords,
            seed: 1, TwinSetting.FloodBytesPerSecond, Eventually.Every);
        _attack = _hostile.RunAsync(_end.Token);
    }

    public async Task DonateAsync(int node, long bytes) => await _machines[node].Control.DonateAsync(
        new DonateRequest { Path = DonationOf(node), Bytes = (ulong)bytes });

    public async Task<TwinSight> LookAsync(int node)
    {
        var control = _machines[node].Control;
        var numbers = _machines.ToDictionary(m => m.Value.Daemon.Id, m => m.Key);
        var peers = await control.PeersAsync(new PeersRequest());
        var status = await control.StatusAsync(new StatusRequest());
        var health = await control.HealthAsync(new HealthRequest());
        return new TwinSight(
            peers.Peers.Where(p => p.Liveness == "online").Select(p => numbers[p.NodeId]).ToHashSet(),
            health.Models.Count == 0 ? -1 : (int)health.Models[0].Online, (int)status.SlicesHeld,
            (int)status.SlicesFetching, peers.Bans.Count,
            peers.Peers.ToDictionary(p => numbers[p.NodeId], p => (long)p.DonatedBytes));
    }

    public async Task<long> SentAsync(int node) => (await _wan.SentAsync(GossipPort))[node];

    public Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.True(
        condition, _timeout,
        () => $"timed out waiting for " +
        $"{what}\n{string.Join('\n', _machines.Select(m => $"== {m.Key}\n{m.Value.Daemon.LogTail}"))}");

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        try
        {
            await _attack;
            foreach (var (_, machine) in _machines)
            {
                machine.Channel.Dispose();
                await machine.Daemon.DisposeAsync();
            }
        }
        finally
        {
            await _wan.DisposeAsync();
            _hostile?.Dispose();
            _work.Dispose();
            _end.Dispose();
        }
    }

    private async Task StartAsync(int nodes)
    {
        var starting = Enumerable.Range(0, nodes).Select(StartOneAsync).ToList();
        // Wait for all even if one fails, so that every started daemon is registered for disposal.
        await Task.WhenAll(starting);
    }

    private async Task StartOneAsync(int node)
    {
        var daemon = await DaemonProcess.StartAsync(_work.At($"n{node}"), new DaemonStart
        {
            Listen = _wan.AddressOf(node).ToString(),
            GossipPort = GossipPort,
            TorrentPort = GossipPort + 1,
            HttpPort = GossipPort + 2,
            Through = _wan.Through(node),
            DhtNodes = [$"{_wan.AddressOf(_stranger)}:9"],
        });
        var channel = ControlChannel.Open(Path.Combine(daemon.State, "control.sock"));
        lock (_machines) _machines.Add(node, new Machine(daemon, channel, new Control.ControlClient(channel)));
    }

    private string FolderOf(int node) => _work.At($"model{node}");

    private string DonationOf(int node) => _work.At($"donation{node}");

    private async Task<Invite> InviteAsync()
    {
        var text = (await _machines[0].Control.InviteAsync(new InviteRequest())).Invite;
        return Invite.Parse(text, out var problem) ?? throw new InvalidOperationException(problem);
    }

    // Often enough to see every lasting state, but not so often that the queries keep the daemons busy.
    private const long LookGapMs = 200;
    private const int MaxLooks = 20;

    private long _lookedMs = -LookGapMs;

    public int Nodes => _stranger;

    public int Slices { get; }

    public Task WantAsync(int copies) => _machines[0].Daemon.AskAsync(
        "network", "set", "--model", Model, "--copies", copies.ToString(CultureInfo.InvariantCulture));

    public Task KillAsync(IReadOnlyCollection<int> nodes) =>
        Task.WhenAll(nodes.Select(node => _machines[node].Daemon.KillAsync()));

    public async Task DrainAsync(int node) => await _machines[node].Daemon.AskAsync("drain");

    /// <summary>
    /// Punches holes in the node's data. The scrub would notice within five minutes, so everything is verified just
    /// before, which postpones it for four.
    /// </summary>
    public async Task LieAsync(int node)
    {
        await _machines[node].Daemon.AskAsync("verify");
        var file = FileOf(node) ?? throw new InvalidOperationException($"node {node} has nothing to lose");
        await Damage.PunchAsync(file, 0, Slices * TwinSetting.SliceBytes);
    }

    /// <summary>Queries until two consecutive rounds agree, which makes the result a consistent snapshot.</summary>
    public async Task<TwinCopies?> CopiesAsync()
    {
        if (NowMs - _lookedMs < LookGapMs) return null;
        _lookedMs = NowMs;
        var before = await SaidAsync();
        for (var look = 0; look < MaxLooks; look++)
        {
            var after = await SaidAsync();
            // A slice released in the meantime stays unchanged on disk for a minute.
            if (before is not null && after is not null && before.SequenceEqual(after))
                return TwinCopies.Of(Slices, after, IsRight);
            before = after;
        }
        return null;
    }

    public async Task<IReadOnlySet<(int Holder, int Slice)>> DistrustedAsync(int node)
    {
        var numbers = _machines.ToDictionary(m => m.Value.Daemon.Id, m => m.Key);
        var why = await _machines[node].Control.WhyAsync(new WhyRequest { Model = Model });
        return why.Slices.SelectMany(slice => slice.Copies
            .Where(copy => !copy.Counted && copy.Reason.StartsWith("failed an audit", StringComparison.Ordinal))
            .Select(copy => (numbers[copy.NodeId], (int)slice.Slice))).ToHashSet();
    }

    public async Task<(int Slices, int Unproven)> TrashAsync()
    {
        var replies = await Task.WhenAll(Running.Select(
            node => _machines[node].Control.DonationsAsync(new DonationsRequest()).ResponseAsync));
        var trash = replies.SelectMany(reply => reply.Trash).ToList();
        return (trash.Sum(item => (int)item.Slices), trash.Sum(item => (int)item.Unproven));
    }

    private IEnumerable<int> Running => _machines.Where(m => m.Value.Daemon.IsRunning).Select(m => m.Key);

    /// <summary>
    /// Returns the slices that each running node reports, in order; null if a node does not know the model.
    /// </summary>
    private async Task<List<(int Node, int Slice)>?> SaidAsync()
    {
        try
        {
            return [.. (await Task.WhenAll(Running.ToList().Select(SaidAsync))).SelectMany(said => said)];
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    private async Task<IEnumerable<(int Node, int Slice)>> SaidAsync(int node)
    {
        var why = await _machines[node].Control.WhyAsync(new WhyRequest { Model = Model });
        return why.Slices
            .Where(s => s.Copies.Any(copy => copy.NodeId == _machines[node].Daemon.Id && !copy.Claim))
            .Select(s => (node, (int)s.Slice));
    }

    private bool IsRight(int node, int slice)
    {
        if (FileOf(node) is not { } path) return false;
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var found = new byte[TwinSetting.SliceBytes];
        file.Position = slice * TwinSetting.SliceBytes;
        return file.ReadAtLeast(found, found.Length, throwOnEndOfStream: false) == found.Length
            && found.AsSpan().SequenceEqual(_bytes.AsSpan(slice * found.Length, found.Length));
    }

    /// <summary>Finds a node's copy of the model file, in its owner's folder or in its donation.</summary>
    private string? FileOf(int node)
    {
        var own = Path.Combine(FolderOf(node), FileName);
        if (File.Exists(own)) return own;
        var donation = DonationOf(node);
        return !Directory.Exists(donation) ? null
            : Directory.EnumerateFiles(donation, FileName, SearchOption.AllDirectories).SingleOrDefault();
    }
}
