using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Drafts the founder's statements that take over a curator's commits of one model.
/// <para>Example: a curator lists commits 1 and 2 on Monday. Its key is stolen on Tuesday, and the thief withdraws 2
/// and adds 3. The founder then signs 1 as it is, lists 2 again in a later round, and withdraws 3. Dropping the thief's
/// statements would not be enough, because holders and disks keep every commit that is not withdrawn.</para>
/// </summary>
/// <param name="signed">All statements about the model's commits.</param>
/// <param name="curator">The curator's key.</param>
/// <param name="sinceMs">When the key was stolen, in Unix milliseconds; 0 if it was not.</param>
internal sealed class CommitTakeover(SignedCommits signed, NodeId curator, long sinceMs)
{
    /// <summary>
    /// Returns what the founder signs to keep a curator's commits, and to undo what its key has signed since it was
    /// stolen.
    /// </summary>
    public ImmutableArray<CommitAttachment> Draft()
    {
        var current = signed.Decide();
        var trusted = sinceMs == 0 ? current : DecideWithoutThief();
        return [.. signed.ListBy(curator).All.Select(commit => Draft(current.Find(commit)!, trusted))];
    }

    private static CommitAttachment Draft(CommitAttachment current, CommitList trusted)
    {
        // Only the thief added it.
        if (trusted.Find(current) is not { } original) return current.Withdraw();
        var isUntouched = CommitList.AreEqual(original, current);
        return isUntouched ? current : original.Replace(current);
    }

    private CommitList DecideWithoutThief()
    {
        var trusted = signed.Statements.GroupBy(one => one.Commit.Key).SelectMany(SelectTrusted);
        return new SignedCommits(signed.Founder, [.. trusted]).Decide();
    }

    /// <summary>Selects the statements about one commit that do not depend on the thief.</summary>
    private IEnumerable<SignedCommit> SelectTrusted(IEnumerable<SignedCommit> all)
    {
        // An entry repeats its author's records without their dates.
        var authorsOfRecords = all.Where(one => one.IsRecord).Select(one => one.Author).ToList();
        var statements = all.Where(one => one.IsRecord || !authorsOfRecords.Contains(one.Author)).ToList();
        var ofStolenKey = statements.FindAll(one => one.Author == curator);
        var ofOtherKeys = statements.FindAll(one => one.Author != curator);

        var beforeTheft = ofStolenKey.Where(IsBeforeTheft).Select(RemoveLaterRefs).ToList();
        // Another key may merely have amended or copied a commit that the thief added.
        var firstSignedMs = ofStolenKey.Min(one => one.SignedMs) ?? long.MaxValue;
        var hasOtherSource = ofOtherKeys.Exists(one => IsBeforeTheft(one) || one.SignedMs < firstSignedMs);
        var isAddedByThief = beforeTheft.Count == 0 && !hasOtherSource;
        return isAddedByThief ? [] : beforeTheft.Concat(ofOtherKeys);
    }

    private bool IsBeforeTheft(SignedCommit statement) => (statement.SignedMs ?? statement.Commit.AddedMs) < sinceMs;

    /// <summary>Removes the branches and tags that were seen only after the theft.</summary>
    private SignedCommit RemoveLaterRefs(SignedCommit statement)
    {
        var commit = statement.Commit;
        var refs = commit.Aliases.Refs.RemoveAll(seen => seen.SeenMs >= sinceMs);
        return statement with { Commit = commit with { Aliases = commit.Aliases with { Refs = refs } } };
    }
}
