using WeightSwarm.Node.Api.Control;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

internal static class StopSharingReport
{
    public static void WriteJson(Utf8JsonWriter json, UnshareReply reply)
    {
        json.WriteString("name", reply.Name);
        json.WriteString("revision", reply.Revision);
        json.WriteStrings("folders", reply.Folders);
        json.WriteNumber("slices_left", reply.SlicesLeft);
        json.WriteNumber("bytes_left", reply.BytesLeft);
        json.WriteNumber("rule", reply.Rule);
        if (!reply.Deletes) return;
        json.WriteNumber("slices_deleted", reply.SlicesDeleted);
        json.WriteNumber("bytes_deleted", reply.BytesDeleted);
        json.WriteNullable("other_copies", reply.HasOtherCopies ? reply.OtherCopies : null);
        json.WriteStrings("pending_folders", reply.PendingFolders);
    }

    /// <summary>Writes how much <c>unshare --now</c> would delete, and whether other nodes have copies.</summary>
    public static void WriteLoss(TextOutput text, UnshareReply preview)
    {
        text.Line(StopSharingMessages.DescribeDeletion(preview));
        text.Line(StopSharingMessages.DescribeOtherCopies(preview));
    }

    public static void Write(TextOutput text, UnshareReply reply)
    {
        text.Line($"{reply.Name}@{reply.Revision} is no longer shared by this node");
        foreach (var effect in StopSharingMessages.DescribeEffects(reply)) text.Line(effect);
        if (reply is { Deletes: false, InDonation: true })
            text.Line($"To free the space without waiting: `weightswarm unshare {reply.InfoHashV2[..12]} --now`");
        text.Line($"This node will not fetch {(reply.RuleCoversName ? "any revision of it" : "it")} again. To remove " +
            $"that rule: weightswarm accept {reply.Rule}");
    }
}
