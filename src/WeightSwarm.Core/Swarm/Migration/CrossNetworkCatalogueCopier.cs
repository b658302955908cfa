using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm.Migration;

/// <summary>Copies the catalogue when a user founds a new network to replace the current one.</summary>
public static class CrossNetworkCatalogueCopier
{
    /// <summary>
    /// Creates an entry for each listed or withdrawn model, with its original dates, for the new network's founder to
    /// sign. Omits models that exceed their curator's storage quota. For a model that a curator withdrew, see
    /// <see cref="RecordBodyCodec.CreateInheritedWithdrawal"/>. The blocks and approvals of members are copied too.
    /// </summary>
    public static IReadOnlyList<UnsignedRecord> Draft(SwarmCore core)
    {
        List<UnsignedRecord> drafts = [];
        var models = core.Records.Where(record => record.Kind == RecordKind.Entry).Select(RecordBodyCodec.GetModel);
        foreach (var model in models.Distinct())
            if (core.FindEntryRecord(model) is { } record)
                drafts.AddRange(DraftModel(DraftBody(core, model, RecordBodyCodec.ReadEntryDates(record))));
        var members = core.GetMemberList(new NodeId(core.Network.Hash)).Inherit(core.Roster.Listed.Approved);
        // The former founder and curators lose their roles, but their copies must still count.
        if (core.Charter is { Policy.RequiresApproval: true })
            members = members.Inherit(core.Nodes.Keys.Where(core.Roster.IsApproved));
        for (byte page = 0; page < MemberList.Pages; page++)
            if (members.Count(page) > 0)
                drafts.Add(new UnsignedRecord(
                    RecordKind.MemberList, new[] { page }, members.Write(page),
                    GossipRecordSet.GetMaxTtlMs(RecordKind.MemberList)));
        return drafts;
    }

    private static IEnumerable<UnsignedRecord> DraftModel(V1.Entry body)
    {
        var entry = CatalogueEntryCodec.Map(body);
        yield return new(
            RecordKind.Entry, entry.ModelId.ToArray(), CatalogueEntryCodec.WithoutCommits(body),
            GossipRecordSet.CatalogueTtlMs);
        foreach (var commit in entry.Commits.All) yield return CommitCodec.Write(entry.ModelId, commit, signedMs: null);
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
