using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.HuggingFace;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>Tracks which copy offers which file, and chooses the next to download. Not thread-safe.</summary>
internal sealed class CopyOffers(NameQuery query)
{
    private const int MaxOffers = 512, MaxPerSubnet = 64;
    private const long MaxSmallBytes = 64 << 20;

    private readonly List<CopyOffer> _offers = [];
    private readonly HashSet<string> _kept = [];
    private readonly Dictionary<string, long> _provedSizes = [];
    private volatile FoundCopy[] _sources = [];

    public IReadOnlyList<CopyOffer> All => _offers;

    /// <summary>The missing files that are offered, except with an invalid torrent.</summary>
    public IEnumerable<CommitFileMatch> Pending =>
        _offers.Where(offer => offer.Error is null || !offer.IsRefuted).SelectMany(offer => offer.Pending.Values);

    /// <summary>The addresses that are worth asking again, the best first.</summary>
    public IEnumerable<IPEndPoint> Holders => _offers.Where(offer => offer.IsUseful)
        .OrderByDescending(offer => (offer.ProvedBytes, offer.HasSent)).Select(offer => offer.Copy.Holder);

    /// <summary>Lists the copies with the same torrent, those that are online first. Thread-safe.</summary>
    public IReadOnlyList<FoundCopy> ListSources(FoundCopy copy) =>
        Array.FindAll(_sources, other => other.Commit.ModelId == copy.Commit.ModelId);

    /// <summary>Records answers, and returns the copies that are new.</summary>
    public List<FoundCopy> Update(List<HolderAnswer> answers)
    {
        if (answers.Count == 0) return [];
        foreach (var answer in answers)
            foreach (var offer in _offers.Where(one => one.Copy.Holder.Equals(answer.Address)))
            {
                var listed = answer.Copies.FirstOrDefault(offer.HasSameContent);
                offer.Copy = listed ?? offer.Copy;
                offer.SetOnline(listed is not null);
            }
        var added = FoundCopy.Rank([.. answers.SelectMany(answer => answer.Copies)]).FindAll(TryAdd);
        if (added.Count > 0) RejectFalseSizes();
        _sources = [.. _offers.OrderByDescending(offer => offer.IsOnline).Select(offer => offer.Copy)];
        return added;
    }

    public void MarkKept(string path)
    {
        if (!_kept.Add(path)) return;
        foreach (var offer in _offers) offer.Pending.Remove(path);
    }

    /// <summary>Records a false file. A false list may come with an honest torrent, whose other copies stay.</summary>
    public void Reject(FoundCopy copy, string path)
    {
        foreach (var offer in _offers.Where(one => one.HasSameContent(copy)))
        {
            offer.Pending.Remove(path);
            offer.IsRefuted = true;
        }
    }

    /// <summary>Returns the most promising copy and the files to take from it; null if none is ready.</summary>
    public (CopyOffer Offer, List<CommitFileMatch> Files)? Choose(TimeSpan now)
    {
        var ready = _offers.Where(offer => offer.IsReady)
            .OrderByDescending(offer => offer.EstimateRate(now)).ThenBy(offer => offer.LastSetback).ToList();
        if (ready.Count == 0) return null;
        var smallBytes = Math.Min(_provedSizes.Values.Sum() / 100, MaxSmallBytes);
        var withSmall = ready.FindAll(
            offer => offer is { Setbacks: 0, IsRefuted: false } && offer.Pending.Values.Any(IsSmall));
        var chosen = withSmall.Count > 0 ? withSmall[0] : ready[0];
        var files = chosen.Pending.Values.OrderBy(match => match.File.Bytes).ToList();
        var othersHaveMoreSmall = withSmall.SelectMany(offer => offer.Pending.Values)
            .Any(match => IsSmall(match) && !chosen.Pending.ContainsKey(match.File.Path));
        return (chosen, othersHaveMoreSmall ? files.FindAll(IsSmall) : files);

        bool IsSmall(CommitFileMatch match) => !match.IsPointer || match.File.Bytes <= smallBytes;
    }

    private bool TryAdd(FoundCopy copy)
    {
        var twins = _offers.FindAll(one => one.HasSameContent(copy));
        if (twins.Exists(twin => twin.Copy.Holder.Equals(copy.Holder)) || !TryMakeRoom(copy)) return false;
        // A false file stays false at another address.
        var offer = new CopyOffer(copy) { IsRefuted = twins.Exists(twin => twin is { IsRefuted: true, Error: null }) };
        var matches = twins.Count > 0 ? twins[0].Pending.Values.AsEnumerable() : copy.Coverage.Matches.AsEnumerable();
        foreach (var match in matches.Where(one => query.Selects(one.File.Path)))
        {
            if (match.IsPointer) _provedSizes[match.File.Path] = match.File.Bytes;
            if (!_kept.Contains(match.File.Path)) offer.Pending[match.File.Path] = match;
        }
        _offers.Add(offer);
        return true;
    }

    private bool TryMakeRoom(FoundCopy copy)
    {
        var neighbours = _offers.FindAll(offer => offer.Copy.Subnet == copy.Subnet);
        if (neighbours.Count < MaxPerSubnet && _offers.Count < MaxOffers) return true;
        var rivals = neighbours.Count < MaxPerSubnet ? _offers : neighbours;
        var worst = rivals.Find(offer => offer is { Setbacks: > 0, HasSent: false })
            ?? rivals.Find(offer => !offer.IsOnline || !offer.IsUseful);
        return worst is not null && _offers.Remove(worst);
    }

    // Once any list shows that the commit has a pointer at a path, no other size or hash can be right.
    private void RejectFalseSizes()
    {
        foreach (var offer in _offers)
            foreach (var (path, match) in offer.Pending.ToList())
                if (!match.IsPointer && _provedSizes.ContainsKey(path)) Reject(offer.Copy, path);
    }
}
