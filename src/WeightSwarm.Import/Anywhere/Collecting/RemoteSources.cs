using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>Tracks which copy has which file, and chooses the next to download. Not thread-safe.</summary>
internal sealed class RemoteSources(NameQuery query)
{
    private const int MaxSources = 512, MaxPerSubnet = 64;
    private const long MaxSmallBytes = 64 << 20;

    private readonly List<RemoteSource> _sources = [];
    private readonly HashSet<string> _kept = [];
    private readonly Dictionary<string, long> _provedSizes = [];
    private volatile FoundCopy[] _copies = [];

    public IReadOnlyList<RemoteSource> All => _sources;

    /// <summary>The missing files that a source lists, except with an invalid torrent.</summary>
    public IEnumerable<CommitFileMatch> Pending =>
        _sources.Where(source => source.Error is null || !source.IsRefuted).SelectMany(source => source.Pending.Values);

    /// <summary>The addresses that are worth asking again, the best first.</summary>
    public IEnumerable<IPEndPoint> Holders => _sources.Where(source => source.IsUseful)
        .OrderByDescending(source => (source.ProvedBytes, source.HasSent)).Select(source => source.Copy.Holder);

    /// <summary>Lists the copies with the same torrent, those that are online first. Thread-safe.</summary>
    public IReadOnlyList<FoundCopy> ListSources(FoundCopy copy) =>
        Array.FindAll(_copies, other => other.Commit.ModelId == copy.Commit.ModelId);

    /// <summary>Records answers, and returns the copies that are new.</summary>
    public List<FoundCopy> Update(List<HolderAnswer> answers)
    {
        if (answers.Count == 0) return [];
        foreach (var answer in answers)
            foreach (var source in _sources.Where(one => one.Copy.Holder.Equals(answer.Address)))
            {
                var listed = answer.Copies.FirstOrDefault(source.HasSameContent);
                source.Copy = listed ?? source.Copy;
                source.SetOnline(listed is not null);
            }
        var added = FoundCopy.Rank([.. answers.SelectMany(answer => answer.Copies)]).FindAll(TryAdd);
        if (added.Count > 0) RejectFalseSizes();
        _copies = [.. _sources.OrderByDescending(source => source.IsOnline).Select(source => source.Copy)];
        return added;
    }

    public void MarkKept(string path)
    {
        if (!_kept.Add(path)) return;
        foreach (var source in _sources) source.Pending.Remove(path);
    }

    /// <summary>Records a false file. A false list may come with an honest torrent, whose other copies stay.</summary>
    public void Reject(FoundCopy copy, string path)
    {
        foreach (var source in _sources.Where(one => one.HasSameContent(copy)))
        {
            source.Pending.Remove(path);
            source.IsRefuted = true;
        }
    }

    /// <summary>Returns the most promising copy and the files to take from it; null if none is ready.</summary>
    public (RemoteSource Source, List<CommitFileMatch> Files)? Choose(TimeSpan now)
    {
        var ready = _sources.Where(source => source.IsReady)
            .OrderByDescending(source => source.EstimateRate(now)).ThenBy(source => source.LastSetback).ToList();
        if (ready.Count == 0) return null;
        var smallBytes = Math.Min(_provedSizes.Values.Sum() / 100, MaxSmallBytes);
        var withSmall = ready.FindAll(
            source => source is { Setbacks: 0, IsRefuted: false } && source.Pending.Values.Any(IsSmall));
        var chosen = withSmall.Count > 0 ? withSmall[0] : ready[0];
        var files = chosen.Pending.Values.OrderBy(match => match.File.Bytes).ToList();
        var othersHaveMoreSmall = withSmall.SelectMany(source => source.Pending.Values)
            .Any(match => IsSmall(match) && !chosen.Pending.ContainsKey(match.File.Path));
        return (chosen, othersHaveMoreSmall ? files.FindAll(IsSmall) : files);

        bool IsSmall(CommitFileMatch match) => !match.IsPointer || match.File.Bytes <= smallBytes;
    }

    private bool TryAdd(FoundCopy copy)
    {
        var twins = _sources.FindAll(one => one.HasSameContent(copy));
        if (twins.Exists(twin => twin.Copy.Holder.Equals(copy.Holder)) || !TryMakeRoom(copy)) return false;
        // A false file stays false at another address.
        var isRefuted = twins.Exists(twin => twin is { IsRefuted: true, Error: null });
        var source = new RemoteSource(copy) { IsRefuted = isRefuted };
        var matches = twins.Count > 0 ? twins[0].Pending.Values.AsEnumerable() : copy.Coverage.Matches.AsEnumerable();
        foreach (var match in matches.Where(one => query.Selects(one.File.Path)))
        {
            if (match.IsPointer) _provedSizes[match.File.Path] = match.File.Bytes;
            if (!_kept.Contains(match.File.Path)) source.Pending[match.File.Path] = match;
        }
        _sources.Add(source);
        return true;
    }

    private bool TryMakeRoom(FoundCopy copy)
    {
        var neighbours = _sources.FindAll(source => source.Copy.Subnet == copy.Subnet);
        if (neighbours.Count < MaxPerSubnet && _sources.Count < MaxSources) return true;
        var rivals = neighbours.Count < MaxPerSubnet ? _sources : neighbours;
        var worst = rivals.Find(source => source is { Setbacks: > 0, HasSent: false })
            ?? rivals.Find(source => !source.IsOnline || !source.IsUseful);
        return worst is not null && _sources.Remove(worst);
    }

    // Once any list shows that the commit has a pointer at a path, no other size or hash can be right.
    private void RejectFalseSizes()
    {
        foreach (var source in _sources)
            foreach (var (path, match) in source.Pending.ToList())
                if (!match.IsPointer && _provedSizes.ContainsKey(path)) Reject(source.Copy, path);
    }
}
