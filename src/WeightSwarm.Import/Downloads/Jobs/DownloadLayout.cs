namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>A file of a download: its size, the bytes not yet on disk, and the donated folder that it is in.</summary>
internal sealed record DownloadFile(string Path, long Bytes, long MissingBytes, Guid Donation);

/// <summary>Assigns each file of a download to a donated folder. No file is split.</summary>
/// <param name="Files">In torrent order.</param>
/// <param name="SliceBytes">The most that is copied at the end to unite a slice whose files are in two folders.</param>
internal sealed record DownloadLayout(IReadOnlyList<DownloadFile> Files, long SliceBytes)
{
    /// <summary>Returns the bytes that remain to be written in each donated folder.</summary>
    public Dictionary<Guid, long> GetNeededBytes()
    {
        var (needed, before) = (new Dictionary<Guid, long>(), 0L);
        foreach (var (index, file) in Files.Index())
        {
            needed[file.Donation] = needed.GetValueOrDefault(file.Donation)
                + GetCost(file, Files.ElementAtOrDefault(index - 1), before);
            before += file.Bytes;
        }
        return needed;
    }

    /// <summary>Whether the download fits, given the free bytes of each donated folder.</summary>
    public bool Fits(IReadOnlyDictionary<Guid, long> room) =>
        GetNeededBytes().All(needed => needed.Value <= room.GetValueOrDefault(needed.Key, -1));

    /// <summary>
    /// Moves the files that have no data yet so that the download fits, changing folders only when one is full. Returns
    /// null if that fails.
    /// </summary>
    public DownloadLayout? Spread(IReadOnlyDictionary<Guid, long> room)
    {
        var (left, placed, before) = (room.ToDictionary(), new List<DownloadFile>(), 0L);
        foreach (var file in Files)
        {
            var previous = placed.LastOrDefault();
            var best = left.Keys.Where(id => id == file.Donation || file.MissingBytes == file.Bytes)
                .OrderByDescending(id => (id == previous?.Donation, left[id]))
                .Select(id => file with { Donation = id })
                .FirstOrDefault(moved => GetCost(moved, previous, before) <= left[moved.Donation]);
            if (best is null) return null;
            left[best.Donation] -= GetCost(best, previous, before);
            before += file.Bytes;
            placed.Add(best);
        }
        return this with { Files = placed };
    }

    private long GetCost(DownloadFile file, DownloadFile? previous, long bytesBefore) =>
        file.MissingBytes + (file.Donation == previous?.Donation ? 0 : Math.Min(SliceBytes, bytesBefore));
}
