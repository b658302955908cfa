using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>Only the founder's withdrawal can lead to the deletion of a commit that somebody added.</summary>
public sealed class DeletableCommitTests
{
    private static readonly NodeId _founder = NodeId.FromPublicKey("founder"u8);
    private static readonly NodeId _curator = NodeId.FromPublicKey("curator"u8);
    private static readonly CommitAttachment _added = new("lab/m", new('a', 40), Hash256.Compute([1]), 1, 1, 1);
    private static readonly CommitAttachment _history = _added with { IsHistory = true };

    [Fact]
    public void FoundersWithdrawal_IsDeletable_UntilItIsUndone()
    {
        var withdrawn = Sign(_curator, _added).Add(_founder, [_added.Withdraw()], 2);
        Assert.Single(withdrawn.ListDeletable().All);
        Assert.Empty(withdrawn.Add(_founder, [_added.Replace(_added.Withdraw())], 3).ListDeletable().All);
    }

    [Fact]
    public void CuratorsWithdrawal_IsDeletable_OnlyForHistory()
    {
        Assert.Single(Sign(_curator, _history, _history.Withdraw()).ListDeletable().All);
        Assert.Empty(Sign(_curator, _added, _added.Withdraw()).ListDeletable().All);
        Assert.Empty(Sign(_curator, _added, _history.Withdraw()).ListDeletable().All);
        Assert.Empty(Sign(_founder, _history).Add(_curator, [_history.Withdraw()], 2).ListDeletable().All);
    }

    private static SignedCommits Sign(NodeId author, params CommitAttachment[] statements) =>
        new SignedCommits(_founder, []).Add(author, statements, signedMs: 1);
}
