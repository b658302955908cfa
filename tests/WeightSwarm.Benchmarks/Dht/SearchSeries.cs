using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using WeightSwarm.Benchmarks.Speed;

namespace WeightSwarm.Benchmarks.Dht;

/// <summary>
/// The outcome of a series. <c>Announced</c> counts its keys that the holder has announced at any time. The times are
/// those of the successful searches.
/// </summary>
internal sealed record SearchResult(
    string Keys, int Announced, int Searches, int Found, double? MedianSeconds, double? Percentile95Seconds);

/// <summary>Searches for one address under one kind of key, with a stock libtorrent (see dht_search.py).</summary>
internal sealed class SearchSeries : IAsyncDisposable
{
    /// <summary>The time after which a search has failed.</summary>
    public const int TimeoutSeconds = 60;

    private readonly DhtModel _dht;
    private readonly string _address, _label;
    private readonly string[] _keys;
    private readonly PeerProcess _process;
    private readonly Dictionary<string, long> _searchedAt = [];
    private readonly Random _random = new(1);
    private int _started;

    /// <summary>Starts the client, which fills its routing table until the first search.</summary>
    public SearchSeries(DhtModel dht, string machine, string address, string kind, IEnumerable<string> keys)
    {
        var isIPv6 = address.Contains(':', StringComparison.Ordinal);
        (_dht, _address, _label, _keys) = (dht, address, $"{kind}, {(isIPv6 ? "IPv6" : "IPv4")}", [.. keys]);
        var (listen, bootstrap) = isIPv6 ? ("[::]:0", DhtModel.BootstrapIPv6) : ("0.0.0.0:0", DhtModel.Bootstrap);
        _process = new PeerProcess(
            "/usr/sbin/ip", "netns", "exec", machine, "/usr/bin/python3", GetScriptPath(), listen, bootstrap, address,
            $"{TimeoutSeconds}");
    }

    /// <summary>Starts a search for a random key that the holder has announced, unless all are in use.</summary>
    public void StartSearch()
    {
        // A lookup goes on after its first result, and its replies would count for another search for the same key.
        bool IsIdle(string key) =>
            !_searchedAt.TryGetValue(key, out var at) || Stopwatch.GetElapsedTime(at).TotalSeconds > TimeoutSeconds + 5;
        var candidates = ListAnnounced().FindAll(IsIdle);
        if (candidates.Count == 0) return;
        var chosen = candidates[_random.Next(candidates.Count)];
        _searchedAt[chosen] = Stopwatch.GetTimestamp();
        _started++;
        _process.WriteLine(chosen);
    }

    /// <summary>Returns the outcome of the searches that have ended.</summary>
    public SearchResult GetResult()
    {
        if (_process.HasExited) throw new InvalidOperationException($"a searcher has exited: {_process.Tail}");
        var lines = _process.Lines.Select(line => line.Split(' ')).ToList();
        var seconds = lines.Where(words => words is ["found", _, _])
            .Select(words => double.Parse(words[2], CultureInfo.InvariantCulture)).Order().ToList();
        var searches = seconds.Count + lines.Count(words => words is ["missed", _]);
        double? GetQuantile(double share) =>
            seconds.Count == 0 ? null : seconds[(int)Math.Ceiling(share * seconds.Count) - 1];
        return new SearchResult(
            _label, ListAnnounced().Count, searches, seconds.Count, GetQuantile(0.5), GetQuantile(0.95));
    }

    /// <summary>Waits for the searches that are still running.</summary>
    public async Task<SearchResult> FinishAsync()
    {
        while (_process.LineCount < _started && !_process.HasExited) await Pause.BetweenPollsAsync();
        return GetResult();
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "dht_search.py");

    private List<string> ListAnnounced() => [.. _keys.Where(_dht.ListKeys(_address).Contains)];
}
