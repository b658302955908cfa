using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>Whether and when a model's holding record must be published.</summary>
internal enum HoldingState
{
    /// <summary>
    /// The node is starting, and has not loaded the model from disk yet. The previous run's record stays as it is,
    /// because a new one would withdraw the slices.
    /// </summary>
    Recovering,
    /// <summary>Nothing has changed since the record was last published.</summary>
    UpToDate,
    /// <summary>Changed, and peers know of no slice yet. The record is due immediately.</summary>
    FirstReport,
    /// <summary>Changed again. The record is due at <see cref="LocalHolding.NextChangeMs"/>.</summary>
    Batching,
}

/// <summary>The slices of one model on this node, and the state of the holding record that advertises them.</summary>
internal sealed class LocalHolding
{
    /// <summary>The verified slices, including those that are <see cref="Away"/>.</summary>
    public SliceSet Slices { get; set; } = SliceSet.Empty;

    /// <summary>The slices whose space the owner is reclaiming.</summary>
    public SliceSet Releasing { get; set; } = SliceSet.Empty;

    /// <summary>Whether any of the <see cref="Releasing"/> slices is deleted at a deadline.</summary>
    public bool HasDeadline { get; set; }

    /// <summary>The released slices whose data has not been deleted yet.</summary>
    public SliceSet Trash { get; set; } = SliceSet.Empty;

    /// <summary>The slices whose volume is unavailable.</summary>
    public SliceSet Away { get; set; } = SliceSet.Empty;

    /// <summary>When the volume became unavailable, in Unix milliseconds; 0 if it has not.</summary>
    public long AwaySinceMs { get; set; }

    /// <summary>The encoded report of the attached commits that this node has.</summary>
    public ByteString Commits { get; set; } = ByteString.Empty;

    /// <summary>Whether the slices are the owner's own files, which are never released.</summary>
    public bool InPlace { get; set; }

    /// <summary>Whether the previous run advertised the model, which has not been loaded from disk yet.</summary>
    public bool IsAwaitingRecovery { get; set; }

    /// <summary>Whether the published record may be out of date.</summary>
    public bool IsDirty { get; set; }

    /// <summary>Whether the holding must be signed again even if it is unchanged.</summary>
    public bool NeedsNewLease { get; set; }

    /// <summary>When the holding's lease started (monotonic), which may be in an earlier run.</summary>
    public long PublishedMs { get; set; } = long.MinValue;

    /// <summary>The earliest time (monotonic) at which a change is published.</summary>
    public long NextChangeMs { get; set; }

    /// <summary>Id of the holding record that was last published for the model.</summary>
    public Hash256 PublishedId { get; set; }

    /// <summary>Whether that record listed no slices.</summary>
    public bool IsPublishedEmpty { get; set; }

    /// <summary>Whether this run has published a record, or confirmed that of the previous run.</summary>
    public bool IsPublished => PublishedMs != long.MinValue;

    /// <summary>Whether the model has any data here, even if only in the trash.</summary>
    public bool HasData => !Slices.IsEmpty || !Trash.IsEmpty;

    /// <summary>Returns the state. <paramref name="isRecovering"/> is whether the node is still starting.</summary>
    public HoldingState GetState(bool isRecovering)
    {
        if (isRecovering && IsAwaitingRecovery) return HoldingState.Recovering;
        if (!IsDirty) return HoldingState.UpToDate;
        var hasGainedFirstSlice = IsPublishedEmpty && !Slices.IsEmpty;
        return !IsPublished || hasGainedFirstSlice ? HoldingState.FirstReport : HoldingState.Batching;
    }

    public V1.Holding ToRecordBody() => new()
    {
        Verified = ByteString.CopyFrom(Slices.ToBitmap()),
        Releasing = ByteString.CopyFrom(Releasing.ToBitmap()),
        Waits = !Releasing.IsEmpty && !HasDeadline,
        Trash = ByteString.CopyFrom(Trash.ToBitmap()),
        InPlace = InPlace,
        Away = ByteString.CopyFrom(Away.ToBitmap()),
        AwaySinceMs = Away.IsEmpty ? 0 : (ulong)AwaySinceMs,
        Commits = Commits,
    };
}
