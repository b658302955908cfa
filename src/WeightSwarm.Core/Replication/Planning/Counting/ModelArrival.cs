using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>The missing slices of a model that was published before every slice had a holder.</summary>
/// <param name="Entry">The model.</param>
/// <param name="Missing">The slices without a holder; never empty.</param>
/// <param name="IsExpected">Whether the origin may still supply them. If not, the model is lost.</param>
public sealed record ModelArrival(CatalogueEntry Entry, SliceSet Missing, bool IsExpected)
{
    /// <summary>The share of the model's size that has no holder, in bytes.</summary>
    public long MissingBytes => (long)((Int128)Entry.Bytes * Missing.Slices.Sum(Entry.GetSliceBytes)
        / Math.Max(1, Enumerable.Range(0, Entry.Slices).Sum(Entry.GetSliceBytes)));

    /// <summary>The rest of the model's size, in bytes.</summary>
    public long ArrivedBytes => Entry.Bytes - MissingBytes;

    /// <summary>Returns null unless the entry is marked as arriving, and some slice has no checked holder.</summary>
    public static ModelArrival? Find(ModelView model)
    {
        if (!model.Entry.IsArriving) return null;
        var missing = SliceSet.All(model.Entry.Slices);
        foreach (var holder in model.Holders)
            if (!holder.IsUnchecked)
                missing = missing.Except(holder.Verified);
        // The origin's URL names a commit, which a new name, licence or release leaves in place.
        var isGone = model.Origin.Verdict?.State is OriginStatus.Unreachable or >= OriginStatus.Gated;
        return missing.IsEmpty ? null : new(model.Entry, missing, IsExpected: model.Entry.Origin.Length > 0 && !isGone);
    }

    /// <summary>Whether a model's risk level is <see cref="ModelLossRisk.Arriving"/>.</summary>
    public static bool IsArriving(ModelView model) => Find(model) is { IsExpected: true };

    /// <summary>Formats what has arrived as "120 GB of 690 GB".</summary>
    public string FormatArrived() => $"{ByteSize.FormatCompact(ArrivedBytes)} of {ByteSize.FormatCompact(Entry.Bytes)}";

    /// <summary>Formats what is missing as "570 GB in 531 of 643 parts".</summary>
    public string FormatMissing() =>
        $"{ByteSize.FormatCompact(MissingBytes)} in {Missing.Count} of {Plural.Format(Entry.Slices, "part")}";
}
