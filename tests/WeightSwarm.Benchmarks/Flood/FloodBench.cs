using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Flood;

/// <summary>
/// Fifty hostile peers send 10 MB/s each to a daemon that relays records between two honest peers. Targets: at most 20%
/// of a core, twice the honest p99 delay and 64 MiB more memory, and every ban within 5 s.
/// </summary>
internal static class FloodBench
{
    private const int RecordIntervalMs = 50;

    private sealed record Phase(double CpuShare, double P50Ms, double P99Ms, int Records, int Lost, double OwnCpuShare);

    private sealed record Result(
        int Peers, int BytesPerSecond, string Kind, Phase Quiet, Phase Flooded, double P99Ratio, double BannedSeconds,
        long BytesSent, long Connections, long MemoryGrowth);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "peers", "rate", "seconds", "kind", "beside", "folder", "json");
        // Keep the name short: the control socket's path length is limited.
        var name = $"weightswarm-flood-{Guid.NewGuid():N}"[..30];
        var root = Path.Combine(options.GetText("folder", Path.GetTempPath()), name);
        try
        {
            var result = MeasureAsync(root, options).GetAwaiter().GetResult();
            Print(result);
            if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "flood", result);
            return 0;
        }
        finally
        {
            if (Directory.Exists(root)) Directory.Delete(root, recursive: true);
        }
    }

    private static async Task<Result> MeasureAsync(string root, BenchOptions options)
    {
        var window = TimeSpan.FromSeconds(options.GetNumber("seconds", 20));
        var (daemon, _) = await DaemonProcess.StartAsync(Path.Combine(root, "a"));
        var (beside, _) = await DaemonProcess.StartAsync(Path.Combine(root, "b"));
        await using (daemon)
        await using (beside)
        {
            var invite = await InviteAsync(daemon);
            using var pair = await Pair.StartAsync(invite);
            await pair.MeasureAsync(daemon, TimeSpan.FromSeconds(3));
            var quiet = await pair.MeasureAsync(daemon, window);
            // Attacking a second daemon isolates the effect of the attackers' own CPU load.
            if (options.GetNumber("beside", 0) == 1) invite = await InviteAsync(beside);
            var attacked = options.GetNumber("beside", 0) == 1 ? beside : daemon;
            return await AttackAsync(daemon, attacked, pair, invite, options, quiet, window);
        }
    }

    private static async Task<NetworkInvite> InviteAsync(DaemonProcess daemon)
    {
        await daemon.Control.CreateNetworkAsync(
            new CreateNetworkRequest { Name = "bench", Copies = 2, Domains = "node", Pace = "drill" });
        var text = (await daemon.Control.InviteAsync(new InviteRequest())).Invite;
        return NetworkInvite.Parse(text, out var problem) ?? throw new InvalidOperationException(problem);
    }

    private static async Task<Result> AttackAsync(
        DaemonProcess daemon, DaemonProcess attacked, Pair pair, NetworkInvite invite, BenchOptions options,
        Phase quiet, TimeSpan window)
    {
        var (rate, kinds) = ((int)options.GetBytes("rate", 10_000_000), GetKinds(options));
        var peers = Enumerable.Range(0, options.GetNumber("peers", 50)).Select(i => new HostilePeer(
            invite.Addresses[0], invite.Network, kinds[i % kinds.Length], i, rate, Pause.Every)).ToList();
        var memory = attacked.Process.GetMemoryBytes("VmRSS");
        using var stop = new CancellationTokenSource();
        var attack = Task.WhenAll(peers.Select(p => Task.Run(() => p.RunAsync(stop.Token))));
        var banned = MeasureBanTimeAsync(attacked, peers, stop.Token);
        var flooded = await pair.MeasureAsync(daemon, window);
        var growth = attacked.Process.GetMemoryBytes("VmRSS") - memory;
        await stop.CancelAsync();
        await attack;
        var result = new Result(
            peers.Count, rate, options.GetText("kind", "all"), quiet, flooded, flooded.P99Ms / quiet.P99Ms,
            await banned, peers.Sum(p => p.BytesSent), peers.Sum(p => p.Connections), growth);
        peers.ForEach(p => p.Dispose());
        return result;
    }

    private static Garbage[] GetKinds(BenchOptions options) =>
        options.GetText("kind", "") is { Length: > 0 } kind ? [Enum.Parse<Garbage>(kind)] : Enum.GetValues<Garbage>();

    /// <summary>
    /// Returns the seconds until every peer that identifies itself is banned, or NaN if some never are.
    /// </summary>
    private static async Task<double> MeasureBanTimeAsync(
        DaemonProcess daemon, List<HostilePeer> peers, CancellationToken stop)
    {
        var from = Stopwatch.GetTimestamp();
        var remaining = peers.Where(p => p.IsIdentifiable).Select(p => p.Id.ToString()).ToHashSet();
        while (!stop.IsCancellationRequested)
        {
            var reply = await daemon.Control.PeersAsync(new PeersRequest(), cancellationToken: CancellationToken.None);
            remaining.ExceptWith(reply.Bans.Select(b => b.NodeId));
            if (remaining.Count == 0) return Stopwatch.GetElapsedTime(from).TotalSeconds;
            await Pause.WhileMeasuringAsync(TimeSpan.FromMilliseconds(100));
        }
        return double.NaN;
    }

    private static void Print(Result r)
    {
        Console.WriteLine(
            $"{r.Peers} peers ({r.Kind}) at {r.BytesPerSecond / 1e6:0.#} MB/s: {r.BytesSent >> 20} MiB sent " +
            $"over {r.Connections} connections");
        Print("quiet", r.Quiet);
        Print("flooded", r.Flooded);
        PrintRow("processor", $"{r.Flooded.CpuShare:P1} of a core", r.Flooded.CpuShare / 0.2);
        PrintRow("honest p99", $"{r.P99Ratio:0.00} times", r.P99Ratio / 2);
        PrintRow("memory", $"{r.MemoryGrowth / 1048576.0:0.0} MiB more", r.MemoryGrowth / (64.0 * 1048576));
        PrintRow("all banned after", $"{r.BannedSeconds:0.0} s", r.BannedSeconds / 5);
    }

    private static void Print(string name, Phase p) => Console.WriteLine(
        $"{name,-8} honest records {p.Records}, lost {p.Lost}, delay p50 {p.P50Ms:0.0} ms, p99 {p.P99Ms:0.0} ms; " +
        $"victim {p.CpuShare:P1} of a core, its peers {p.OwnCpuShare:P1}");

    private static void PrintRow(string label, string measured, double shareOfLimit) =>
        Console.WriteLine($"{label,-16} {measured,20} {shareOfLimit,6:0.00} of the limit");

    /// <summary>Two honest neighbours of the victim: a sender and a receiver.</summary>
    private sealed class Pair : IDisposable
    {
        private readonly HonestPeer _sender, _receiver;
        private readonly ConcurrentDictionary<ByteString, (long Sent, TaskCompletionSource<double> Heard)> _inFlight =
            new();
        private int _sentCount;

        private Pair(NetworkInvite invite) =>
            (_sender, _receiver) = (new HonestPeer(invite.Addresses[0], invite.Network),
                new HonestPeer(invite.Addresses[0], invite.Network));

        public static async Task<Pair> StartAsync(NetworkInvite invite)
        {
            var pair = new Pair(invite);
            _ = pair._sender.RunAsync(_ => { });
            _ = pair._receiver.RunAsync(pair.OnReceived);
            await Pause.WhileMeasuringAsync(TimeSpan.FromSeconds(1));
            return pair;
        }

        public async Task<Phase> MeasureAsync(DaemonProcess daemon, TimeSpan window)
        {
            using var process = Process.GetCurrentProcess();
            var own = process.TotalProcessorTime;
            var cpu = daemon.Process.MeasureCpuShareAsync(window);
            List<Task<double>> delays = [];
            using var end = new CancellationTokenSource(window);
            try
            {
                await foreach (var turn in Pause.Every(TimeSpan.FromMilliseconds(RecordIntervalMs), end.Token))
                {
                    delays.Add(await SendAsync());
                    if (turn % 20 == 0) await _receiver.PingAsync();
                }
            }
            catch (OperationCanceledException)
            {
                // The measurement window has ended.
            }
            var share = await cpu;
            process.Refresh();
            var ownShare = (process.TotalProcessorTime - own) / window;
            await Pause.WhileMeasuringAsync(TimeSpan.FromSeconds(2));
            var received = delays.Where(d => d.IsCompleted).Select(d => d.Result).Order().ToList();
            foreach (var peer in new[] { _sender, _receiver }.Where(p => p.CloseReason.Length > 0))
                throw new InvalidOperationException($"an honest stream was closed: {peer.CloseReason}");
            return new Phase(
                share, received[received.Count / 2], received[received.Count * 99 / 100], delays.Count,
                delays.Count - received.Count, ownShare);
        }

        public void Dispose()
        {
            _sender.Dispose();
            _receiver.Dispose();
        }

        private async Task<Task<double>> SendAsync()
        {
            var received = new TaskCompletionSource<double>(TaskCreationOptions.RunContinuationsAsynchronously);
            var record = _sender.CreateHolding(_sentCount++);
            _inFlight[record] = (Stopwatch.GetTimestamp(), received);
            await _sender.PushAsync(record);
            return received.Task;
        }

        private void OnReceived(ByteString record)
        {
            if (_inFlight.TryRemove(record, out var sent))
                sent.Heard.TrySetResult(Stopwatch.GetElapsedTime(sent.Sent).TotalMilliseconds);
        }
    }
}
