using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm.Migration;

/// <summary>Copies this network's catalogue into a new network that replaces it, for the new founder to sign.</summary>
public static class CrossNetworkCatalogueCopier
{
    /// <summary>
    /// Creates an unsigned catalogue entry, with its original dates, for each listed or withdrawn model. Omits models
    /// that exceed the size quota of the node that added them. Withdrawals keep the authority of their original author,
    /// even though the new network's founder signs them.
    /// </summary>
    public static IReadOnlyList<UnsignedRecord> Draft(SwarmCore core)
    {
        List<UnsignedRecord> drafts = [];
        var models = core.Records.Where(record => record.Kind == RecordKind.Entry).Select(RecordBodyCodec.GetModel);
        foreach (var model in models.Distinct())
            if (core.FindEntryRecord(model) is { } record)
                drafts.Add(new UnsignedRecord(
                    RecordKind.Entry, model.ToArray(), DraftBody(core, model, RecordBodyCodec.ReadEntryDates(record)),
                    GossipRecordSet.CatalogueTtlMs));
        return drafts;
    }

    private static V1.Entry DraftBody(SwarmCore core, Hash256 model, CatalogueEntryDates dates)
    {
        if (core.View!.Find(model) is { } listed)
            return RecordBodyCodec.MapEntry(
                listed.Entry, new CatalogueEntryDates(listed.AddedMs, dates.AddedSeq, listed.ChangedMs));
        var (entry, byFounder) = core.FindWithdrawal(model)!;
        return byFounder ? RecordBodyCodec.MapEntry(entry, dates)
            : RecordBodyCodec.CreateInheritedWithdrawal(entry, dates);
    }
}
