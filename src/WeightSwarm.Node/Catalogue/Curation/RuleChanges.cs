using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;
using CuratorChange = WeightSwarm.V1.CuratorChange;
using RuleChange = WeightSwarm.V1.RuleChange;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Applies a change to any version of the network rules. Applying it again has no further effect.</summary>
internal static class RuleChanges
{
    public static RuleChange ForMember(NodeId node, bool isBlock, bool isListed)
    {
        var member = ByteString.CopyFrom(node.Hash.ToArray());
        return isBlock ? new() { Member = member, Blocked = isListed } : new() { Member = member, Approved = isListed };
    }

    public static NodeId GetMember(RuleChange change) => new(new Hash256(change.Member.Span));

    public static NodeId GetCurator(CuratorChange change) => NodeId.FromPublicKey(change.Key.Span);

    /// <summary>Whether the change is to the policy or a curator, and not to a list of members.</summary>
    public static bool IsOfCharter(RuleChange change) => change.Member.IsEmpty;

    /// <summary>Whether the change waits until the founder's node has all of a curator's entries.</summary>
    public static bool IsDeferred(RuleChange change) => change.Curator is { IsDeferred: true };

    /// <summary>Whether two versions of the rules differ in their policy or their curators.</summary>
    public static bool AreDifferent(Charter before, Charter after) =>
        after.Policy != before.Policy || !after.Curators.SequenceEqual(before.Curators);

    /// <summary>Returns the key of the founder's record that the change affects.</summary>
    public static RecordKey GetRecordKey(RuleChange change, NodeId founder) => IsOfCharter(change)
        ? RecordKey.Create(founder, RecordKind.Charter, [])
        : RecordKey.Create(founder, RecordKind.MemberList, [MemberList.GetPage(GetMember(change))]);

    /// <summary>Whether the change would drop entries that the founder's node has not seen, against its will.</summary>
    public static bool NeedsAllEntries(Charter charter, CuratorChange change)
    {
        if (charter.FindCurator(GetCurator(change)) is not { } old || change.SinceMs > 0) return false;
        if (change.Removes) return !change.IsExpiry || old.ExpiresMs == change.ExpiresMs;
        var losesScope = !old.Scope.StartsWith(change.Scope, StringComparison.Ordinal);
        var hadLargerBudget = old.BudgetBytes == 0 || change.BudgetBytes < old.BudgetBytes;
        var losesBudget = change.BudgetBytes > 0 && hadLargerBudget;
        return losesScope || losesBudget;
    }

    public static MemberList ApplyToMembers(MemberList list, RuleChange change)
    {
        var node = GetMember(change);
        return change.HasBlocked
            ? list with { Blocked = change.Blocked ? list.Blocked.Add(node) : list.Blocked.Remove(node) }
            : list with { Approved = change.Approved ? list.Approved.Add(node) : list.Approved.Remove(node) };
    }

    /// <summary>Applies a change of the policy or of a curator. A deferred one changes only the term.</summary>
    public static Charter Apply(Charter charter, RuleChange change)
    {
        if (change.Curator is { } curator)
            return curator.IsDeferred ? ApplyTerm(charter, curator) : ApplyInFull(charter, curator);
        var policy = charter.Policy;
        var domains = change.CountsEveryNode ? FailureDomainRule.Node : FailureDomainRule.Subnet;
        return charter with
        {
            Policy = policy with
            {
                Copies = change.HasCopies ? (int)change.Copies : policy.Copies,
                Domains = change.HasCountsEveryNode ? domains : policy.Domains,
                RebalancesWhenFull = change.HasMakeRoom ? change.MakeRoom : policy.RebalancesWhenFull,
                RescuesSingleCopies = change.HasRescue ? change.Rescue : policy.RescuesSingleCopies,
                RequiresApproval = change.HasApproval ? change.Approval : policy.RequiresApproval,
            },
        };
    }

    public static Charter ApplyInFull(Charter charter, CuratorChange change)
    {
        if (charter.FindCurator(GetCurator(change)) is not { } old)
        {
            if (change.Removes || charter.Curators.Length >= RecordBodyCodec.MaxCurators) return charter;
            var added = new Curator([.. change.Key.Span], change.ExpiresMs, change.Scope, change.BudgetBytes);
            return charter with { Curators = charter.Curators.Add(added) };
        }
        if (change.IsExpiry && old.ExpiresMs != change.ExpiresMs) return charter;
        var limited = old with { ExpiresMs = change.ExpiresMs, Scope = change.Scope, BudgetBytes = change.BudgetBytes };
        return charter with
        {
            Curators = change.Removes ? charter.Curators.Remove(old) : charter.Curators.Replace(old, limited),
        };
    }

    // Entries that were signed before the end of a term stay valid.
    private static Charter ApplyTerm(Charter charter, CuratorChange change)
    {
        var old = charter.FindCurator(GetCurator(change))!;
        if (change.Removes && old.IsExpiredAt(change.ExpiresMs)) return charter;
        return charter with { Curators = charter.Curators.Replace(old, old with { ExpiresMs = change.ExpiresMs }) };
    }
}
