using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Describes the effects of <c>unshare</c>, for the CLI and the dashboard.</summary>
public static class UnshareMessages
{
    /// <summary>The sentence, without a full stop, for a request to delete withdrawn models that finds none.</summary>
    public const string NoneWithdrawn = "No available donated folder has a withdrawn model that is not pinned";

    /// <summary>Describes how much a previewed <c>unshare</c> would delete.</summary>
    public static string DescribeDeletion(UnshareReply preview) =>
        $"This deletes {FormatAmount(preview)} of {preview.GetLabel(preview.Revision)} from donated folders" +
        (preview.Commits.Count > 0 ? $", and with them {RiskyRemedy.FormatCommits(preview.Commits)}." : ".");

    /// <summary>Describes the copies that would remain on other nodes after that deletion.</summary>
    public static string DescribeOtherCopies(UnshareReply preview) => preview switch
    {
        { HasOtherCopies: false } =>
            "This node cannot tell whether other nodes have it. If this is the last copy, the model will be lost.",
        { OtherCopies: 0 } =>
            $"No other node has an online copy of {Plural.Format(preview.SlicesOnlyHere, "part")}. Unless " +
            "another copy appears, the network loses the model.",
        { LastCommits.Count: > 0 } => $"Other nodes have the weights. {DescribeLastCommits(preview)}.",
        _ => "At last report, each part of the model was on at least " +
            $"{Plural.Format(preview.OtherCopies, "other node")}.",
    };

    /// <summary>Describes what happens to the model's files, in sentences without a final full stop.</summary>
    public static IEnumerable<string> DescribeEffects(UnshareReply reply, bool suggestWithdrawal = true)
    {
        if (reply.Commits.Count > 0) yield return $"This applies to {RiskyRemedy.FormatCommits(reply.Commits)}";
        foreach (var folder in reply.Folders) yield return $"Your files in {folder} are unchanged";
        foreach (var folder in reply.PendingFolders)
            yield return $"{folder} will be deleted once its disk is available and writable: see `weightswarm status`";
        if (reply is { Deletes: true, InDonation: true, PendingFolders.Count: 0 })
            yield return $"Deleted {FormatAmount(reply)} from donated folders";
        var waits = reply is { Deletes: false, SlicesLeft: > 0 };
        if (waits)
            yield return $"{Plural.Format(reply.SlicesLeft, "part")} in donated folders, " +
                $"{ByteSize.FormatCompact(reply.BytesLeft)}, {DescribeWait(reply)}";
        foreach (var advice in reply.Advice) yield return advice;
        var isCopiedFirst = waits && reply.Advice.Count == 0;
        if (reply.LastCopy && !isCopiedFirst)
            yield return "No other node has some of its parts, so without this copy it is reported as lost" +
                (reply.Hosted ? " until a node has downloaded it from its source again"
                    : suggestWithdrawal ? $". {RiskyRemedy.Withdraw(reply.InfoHashV2).Text}" : "");
        else if (reply.LastCommits.Count > 0 && !waits) yield return DescribeLastCommits(reply);
    }

    private static string DescribeLastCommits(UnshareReply reply) =>
        $"No other online node is known to have {SentenceFormatter.JoinFirst(reply.LastCommits)}, which may be lost";

    private static string DescribeWait(UnshareReply reply)
    {
        if (reply.GetState() is ModelState.Local or ModelState.Proposed)
            return "will stay: no node copies a model that is not in the catalogue, and this may be the last copy";
        return reply.Advice.Count > 0 ? "cannot be deleted yet"
            : "will be deleted once other nodes' copies are checked: `weightswarm donate` shows the progress";
    }

    private static string FormatAmount(UnshareReply reply) => reply.SlicesDeleted == 0 ? "the unverified parts"
        : $"{Plural.Format(reply.SlicesDeleted, "part")} ({ByteSize.FormatCompact(reply.BytesDeleted)})";
}
