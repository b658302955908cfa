using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>The files that a copy can still supply, and its record in this download.</summary>
internal sealed class RemoteSource(FoundCopy copy)
{
    /// <summary>Rates in bytes per second, below which a copy yields to a better one: soon, or at once.</summary>
    public const double GoodRate = 1_000_000, PoorRate = 30_000;

    private const long MaxDiscardedBytes = 256 << 20;

    public FoundCopy Copy { get; set; } = copy;

    /// <summary>The wanted files by path that are neither in the folder nor known to be false in this copy.</summary>
    public Dictionary<string, CommitFileMatch> Pending { get; } = [];

    /// <summary>Whether the holder listed the copy when it was last asked.</summary>
    public bool IsOnline { get; private set; } = true;

    public bool WasOffline { get; private set; }

    /// <summary>Whether a request failed, and the holder has not answered a search since.</summary>
    public bool IsResting { get; private set; }

    public TimeSpan? FirstTurn { get; set; }

    public bool HasSent { get; set; }

    /// <summary>Whether a file or the torrent was false. The other files may still be the only ones left.</summary>
    public bool IsRefuted { get; set; }

    /// <summary>The error that excludes the copy from this download.</summary>
    public CommandException? Error { get; private set; }

    /// <summary>The unproved sizes of the files that were pending when the error occurred.</summary>
    public long ClaimedBytes { get; private set; }

    /// <summary>The number of transfers that were given up.</summary>
    public int Setbacks { get; private set; }

    public TimeSpan LastSetback { get; private set; }

    /// <summary>Bytes per second when it last yielded; infinite before that.</summary>
    public double LastRate { get; private set; } = double.PositiveInfinity;

    public long ReceivedBytes { get; set; }

    /// <summary>The bytes that it has sent since it last completed a piece or a file.</summary>
    public long BytesSinceProgress { get; set; }

    public long StagedBytes { get; set; }

    public long ProvedBytes { get; set; }

    /// <summary>Whether most of its data is discarded, so that receiving more is no progress.</summary>
    public bool SendsGarbage => ReceivedBytes > (2 * StagedBytes) + MaxDiscardedBytes;

    public bool IsUseful => Error is null && Pending.Count > 0;

    public bool IsReady => IsUseful && IsOnline && !IsResting;

    /// <summary>Whether both describe the same bytes, so that a file is false in both or in neither.</summary>
    public bool HasSameContent(FoundCopy other)
    {
        var (ours, theirs) = (Copy.Commit, other.Commit);
        return ours.ModelId == theirs.ModelId && ours.ManifestHash == theirs.ManifestHash
            && ours.ProofHash == theirs.ProofHash && ours.Entry.ManifestHash == theirs.Entry.ManifestHash
            && ours.Entry.MetainfoHash == theirs.Entry.MetainfoHash;
    }

    public void SetOnline(bool isOnline)
    {
        // Its absence explains the last measurement.
        if (isOnline && !IsOnline) LastRate = Math.Max(LastRate, 2 * GoodRate);
        (IsOnline, IsResting) = (isOnline, false);
        WasOffline |= !isOnline;
    }

    public void RecordSetback(double rate, TimeSpan now)
    {
        (LastRate, LastSetback) = (rate, now);
        Setbacks++;
    }

    /// <summary>Records a failed transfer, which says nothing about other holders of the same torrent.</summary>
    public void RecordError(CommandException error, TimeSpan now)
    {
        RecordSetback(0, now);
        ClaimedBytes = Pending.Values.Where(match => !match.IsPointer).Sum(match => match.File.Bytes);
        IsRefuted |= error.Code == ErrorCode.VerificationFailed;
        if (error.Code == ErrorCode.NoMetainfo) IsResting = true;
        else Error = error;
    }

    /// <summary>Estimates bytes per second. A measurement expires, or one bad minute would exclude a copy.</summary>
    public double EstimateRate(TimeSpan now)
    {
        var isExpired = now - LastSetback >= TimeSpan.FromSeconds(30L << Math.Min(Setbacks, 10));
        var rate = isExpired ? Math.Max(LastRate, 2 * GoodRate) : LastRate;
        return IsRefuted ? Math.Min(rate, PoorRate) : rate;
    }
}
