namespace WeightSwarm.Simulation.Churn;

/// <summary>The results of one run. Durations are in milliseconds.</summary>
internal sealed class ChurnFigures
{
    private readonly long[] _copies = new long[64];
    private readonly List<long> _startsPerDay = [];
    private long _copiesSeen, _slicesSeen;

    public ReplicaDurations ReplicaDurations { get; } = new();
    public long Lost { get; set; }
    /// <summary>Lost slices whose holders all failed at the same moment.</summary>
    public long LostSimultaneously { get; set; }
    /// <summary>Models that have lost at least one slice.</summary>
    public long ModelsLost { get; set; }
    public long ModelsLostSimultaneously { get; set; }
    /// <summary>Slices fetched to make a copy whole, not to repair it.</summary>
    public long Consolidated { get; set; }
    /// <summary>For each repaired model, its size and the time for which it was below its target.</summary>
    public List<(int Slices, long Ms)> ModelRepairs { get; } = [];
    public long DestroyedBytes { get; set; }
    public long RepairedBytes { get; set; }
    public long WastedBytes { get; set; }
    public long FetchesStarted { get; private set; }
    public long FetchesCompleted { get; set; }
    public long FetchesCancelled { get; set; }
    public long Trimmed { get; set; }
    public long TrimsWithdrawn { get; set; }
    public long UnreachableMs { get; set; }
    public List<long> ClaimDelays0 { get; } = [];
    public List<long>[] Repairs { get; } = [[], [], [], []];
    public List<(long AtMs, int Share)> Fill { get; } = [];
    /// <summary>When every slice was fully replicated again after the incident; null if not yet.</summary>
    public long? HealedMs { get; set; }
    public long? SurplusAfterIncident { get; set; }

    public void RecordFetchStart(long nowMs)
    {
        FetchesStarted++;
        var day = (int)(nowMs / ChurnSettings.Day);
        while (_startsPerDay.Count <= day) _startsPerDay.Add(0);
        _startsPerDay[day]++;
    }

    /// <summary>Samples the number of existing replicas of every slice. Called once a day.</summary>
    public void SampleCopies(IEnumerable<ChurnSlice> slices)
    {
        foreach (var slice in slices)
        {
            _copies[Math.Min(slice.Alive, _copies.Length - 1)]++;
            _copiesSeen += slice.Alive;
            _slicesSeen++;
        }
    }

    public long MeanCopiesHundredths => _slicesSeen == 0 ? 0 : 100 * _copiesSeen / _slicesSeen;

    public int GetCopiesPercentile(int percent)
    {
        var left = (_slicesSeen * percent + 99) / 100;
        for (var copies = 0; copies < _copies.Length; copies++)
            if ((left -= _copies[copies]) <= 0)
                return copies;
        return _copies.Length;
    }

    /// <summary>Returns the peak and median number of fetches started per day.</summary>
    public (long Peak, long Median) GetFetchesPerDay()
    {
        var days = _startsPerDay.Order().ToList();
        return days.Count == 0 ? (0, 0) : (days[^1], days[days.Count / 2]);
    }

    public static long GetPercentile(List<long> values, int percent)
    {
        if (values.Count == 0) return -1;
        var sorted = values.Order().ToList();
        return sorted[Math.Min(sorted.Count - 1, sorted.Count * percent / 100)];
    }
}
