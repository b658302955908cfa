using System.Diagnostics;
using System.Globalization;
using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>A testbed of real daemons, each on its own emulated machine.</summary>
internal sealed class RealTestbed : IPlannerTestbed
{
    private const string Model = "org/model", FileName = "weights.bin";
    private const int GossipPort = 6890;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(150);

    private readonly WorkFolder _work = new();
    private readonly EmulatedWan _wan;
    private readonly int _attacker;
    private readonly SortedDictionary<int, Machine> _machines = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly long _started = Stopwatch.GetTimestamp();
    private HostilePeer? _hostile;
    private Task _attack = Task.CompletedTask;

    private readonly byte[] _bytes;

    private RealTestbed(EmulatedWan wan, int nodes, int slices)
    {
        (_wan, _attacker, Slices) = (wan, nodes, slices);
        _bytes = new byte[slices * TestbedSettings.SliceBytes];
        new Random(1).NextBytes(_bytes);
    }

    private sealed record Machine(DaemonProcess Daemon, GrpcChannel Channel, V1.Control.ControlClient Control);

    public long NowMs => (long)Stopwatch.GetElapsedTime(_started).TotalMilliseconds;

    public static Task<RealTestbed> CreateAsync(int nodes) =>
        CreateAsync(nodes, TestbedSettings.Slices, LinkQuality.Bad);

    public static async Task<RealTestbed> CreateAsync(int nodes, int slices, LinkQuality links)
    {
        var testbed = new RealTestbed(await EmulatedWan.CreateAsync(nodes), nodes, slices);
        try
        {
            for (var a = 0; a <= nodes; a++)
                for (var b = a + 1; b <= nodes; b++)
                    await testbed._wan.SetLatencyAsync(
                        a, b, TestbedSettings.GetLatencyMs(a, b), TestbedSettings.GetLatencyMs(a, b) / 4);
            await testbed._wan.SetLossAsync(links.LostPerThousand);
            // Start the processes now so that their startup time is not measured.
            await testbed.StartAsync(nodes);
            return testbed;
        }
        catch
        {
            await testbed.DisposeAsync();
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
                Copies = TestbedSettings.Copies,
                Pace = TestbedSettings.Policy.Timings.Name,
                Domains = "node",
                SliceBytes = (ulong)TestbedSettings.SliceBytes,
            });
        else await control.JoinNetworkAsync(new JoinNetworkRequest { Invite = (await InviteAsync()).ToString() });
        await DonateAsync(node, TestbedSettings.DonatedBytes);
    }

    public async Task AddAsync(int node, int copies = 0)
    {
        var folder = GetModelFolder(node);
        Directory.CreateDirectory(folder);
        await File.WriteAllBytesAsync(Path.Combine(folder, FileName), _bytes);
        if (node > 0) await UntilAsync("the model to be known", async () => (await GetViewAsync(node)).Copies >= 0);
        string[] licence = node > 0 ? [] : ["--licence", "MIT"];
        string[] wanted = copies == 0 ? [] : ["--copies", copies.ToString(CultureInfo.InvariantCulture)];
        await _machines[node].Daemon.AskAsync(["add", folder, "--name", Model, .. licence, .. wanted]);
    }

    public Task PartitionAsync(Func<int, int> sideOf) => _wan.PartitionAsync(sideOf);

    public async Task FloodAsync(int victim)
    {
        _hostile = new HostilePeer(
            new IPEndPoint(_wan.GetAddress(victim), GossipPort), (await InviteAsync()).Network, Garbage.ForgedRecords,
            seed: 1, TestbedSettings.FloodBytesPerSecond, Eventually.Every);
        _attack = _hostile.RunAsync(_stop.Token);
    }

    public async Task DonateAsync(int node, long bytes) => await _machines[node].Control.DonateAsync(
        new DonateRequest { Path = GetDonationFolder(node), Bytes = (ulong)bytes });

    public async Task<ObservedNodeState> GetViewAsync(int node)
    {
        var control = _machines[node].Control;
        var numbers = _machines.ToDictionary(m => m.Value.Daemon.Id, m => m.Key);
        var peers = await control.PeersAsync(new PeersRequest());
        var status = await control.StatusAsync(new StatusRequest());
        var health = await control.HealthAsync(new HealthRequest());
        return new ObservedNodeState(
            peers.Peers.Where(p => p.Liveness == "online").Select(p => numbers[p.NodeId]).ToHashSet(),
            health.Models.Count == 0 ? -1 : (int)health.Models[0].Online, (int)status.SlicesHeld,
            (int)status.SlicesFetching, peers.Bans.Count,
            peers.Peers.ToDictionary(p => numbers[p.NodeId], p => (long)p.DonatedBytes));
    }

    public async Task<long> GetSentBytesAsync(int node) => (await _wan.GetSentBytesAsync(GossipPort))[node];

    public Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.True(
        condition, _timeout,
        () => "timed out waiting for " +
        $"{what}\n{string.Join('\n', _machines.Select(m => $"== {m.Key}\n{Describe(m.Value)}"))}");

    private static string Describe(Machine machine) => !machine.Daemon.IsRunning ? machine.Daemon.LogTail
        : $"{machine.Daemon.LogTail}\n{machine.Control.Plan(new PlanRequest())}\n" +
            $"{machine.Control.Status(new StatusRequest())}\n{machine.Control.Peers(new PeersRequest())}";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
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
            _stop.Dispose();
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
            Listen = _wan.GetAddress(node).ToString(),
            GossipPort = GossipPort,
            TorrentPort = GossipPort + 1,
            HttpPort = GossipPort + 2,
            HasShortPeerTimeouts = true,
            Wrapper = _wan.GetCommandPrefix(node),
            DhtNodes = [$"{_wan.GetAddress(_attacker)}:9"],
        });
        var channel = ControlChannel.Open(Path.Combine(daemon.State, "control.sock"));
        lock (_machines) _machines.Add(node, new Machine(daemon, channel, new V1.Control.ControlClient(channel)));
    }

    private string GetModelFolder(int node) => _work.At($"model{node}");

    private string GetDonationFolder(int node) => _work.At($"donation{node}");

    private async Task<NetworkInvite> InviteAsync()
    {
        var text = (await _machines[0].Control.InviteAsync(new InviteRequest())).Invite;
        return NetworkInvite.Parse(text, out var problem) ?? throw new InvalidOperationException(problem);
    }

    // Often enough to see every lasting state, but not so often that the queries keep the daemons busy.
    private const long SampleIntervalMs = 200;
    private const int MaxRounds = 20;

    private long _sampledMs = -SampleIntervalMs;

    public int Nodes => _attacker;

    public int Slices { get; }

    public Task SetTargetCopiesAsync(int copies) => _machines[0].Daemon.AskAsync(
        "network", "set", "--model", Model, "--copies", copies.ToString(CultureInfo.InvariantCulture));

    public Task KillAsync(IReadOnlyCollection<int> nodes) =>
        Task.WhenAll(nodes.Select(node => _machines[node].Daemon.KillAsync()));

    public async Task DrainAsync(int node) => await _machines[node].Daemon.AskAsync("drain");

    /// <summary>
    /// Punches holes in the node's data. The scrub would notice within five minutes, so everything is verified just
    /// before, which postpones it for four.
    /// </summary>
    public async Task LoseDataSilentlyAsync(int node)
    {
        await _machines[node].Daemon.AskAsync("verify");
        var file = FindFile(node) ?? throw new InvalidOperationException($"node {node} has nothing to lose");
        await Damage.PunchAsync(file, 0, Slices * TestbedSettings.SliceBytes);
    }

    /// <summary>Queries until two consecutive rounds agree, which makes the result a consistent snapshot.</summary>
    public async Task<ReplicaSnapshot?> GetCopiesAsync()
    {
        if (NowMs - _sampledMs < SampleIntervalMs) return null;
        _sampledMs = NowMs;
        var before = await GetReportedAsync();
        for (var round = 0; round < MaxRounds; round++)
        {
            var after = await GetReportedAsync();
            // A slice released in the meantime stays unchanged on disk for a minute.
            if (before is not null && after is not null && before.SequenceEqual(after))
                return ReplicaSnapshot.From(Slices, after, IsIntact);
            before = after;
        }
        return null;
    }

    public async Task<IReadOnlySet<(int Holder, int Slice)>> GetDistrustedAsync(int node)
    {
        var numbers = _machines.ToDictionary(m => m.Value.Daemon.Id, m => m.Key);
        var why = await _machines[node].Control.WhyAsync(new WhyRequest { Model = Model });
        return why.Slices.SelectMany(slice => slice.Copies
            .Where(copy => !copy.Counted && copy.Reason.StartsWith("failed an audit", StringComparison.Ordinal))
            .Select(copy => (numbers[copy.NodeId], (int)slice.Slice))).ToHashSet();
    }

    // From the logs, because a draining node erases its trash at once.
    public Task<(int Slices, int Unproven)> CountTrashAsync()
    {
        int Count(string text) => Running.Sum(node => _machines[node].Daemon.Log.AsSpan().Count(text));
        return Task.FromResult(
            (Count(" to the trash ") - Count(": restored slice "), Count(" to the trash because the deadline ")));
    }

    private IEnumerable<int> Running => _machines.Where(m => m.Value.Daemon.IsRunning).Select(m => m.Key);

    /// <summary>
    /// Returns the slices that each running node reports, in order; null if a node does not know the model.
    /// </summary>
    private async Task<List<(int Node, int Slice)>?> GetReportedAsync()
    {
        try
        {
            return [.. (await Task.WhenAll(Running.ToList().Select(GetReportedAsync)))
                .SelectMany(reported => reported)];
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    private async Task<IEnumerable<(int Node, int Slice)>> GetReportedAsync(int node)
    {
        var why = await _machines[node].Control.WhyAsync(new WhyRequest { Model = Model });
        return why.Slices
            .Where(s => s.Copies.Any(copy => copy.NodeId == _machines[node].Daemon.Id && !copy.Claim))
            .Select(s => (node, (int)s.Slice));
    }

    private bool IsIntact(int node, int slice)
    {
        if (FindFile(node) is not { } path) return false;
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var found = new byte[TestbedSettings.SliceBytes];
        file.Position = slice * TestbedSettings.SliceBytes;
        return file.ReadAtLeast(found, found.Length, throwOnEndOfStream: false) == found.Length
            && found.AsSpan().SequenceEqual(_bytes.AsSpan(slice * found.Length, found.Length));
    }

    /// <summary>Finds a node's copy of the model file, in its owner's folder or in its donation.</summary>
    private string? FindFile(int node)
    {
        var own = Path.Combine(GetModelFolder(node), FileName);
        if (File.Exists(own)) return own;
        var donation = GetDonationFolder(node);
        return !Directory.Exists(donation) ? null
            : Directory.EnumerateFiles(donation, FileName, SearchOption.AllDirectories).SingleOrDefault();
    }
}
