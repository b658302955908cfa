using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

internal static class UnshareReport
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
        if (reply.HasOtherCopies) json.WriteNumber("other_copies", reply.OtherCopies);
        else json.WriteNull("other_copies");
        json.WriteStrings("pending_folders", reply.PendingFolders);
    }

    /// <summary>Writes how much <c>unshare --now</c> would delete, and whether other nodes have copies.</summary>
    public static void WriteLoss(TextOutput text, UnshareReply preview)
    {
        text.Line($"This deletes {FormatAmount(preview)} of {preview.Name}@{preview.Revision} from donated folders.");
        text.Line(preview switch
        {
            { HasOtherCopies: false } =>
                "This node cannot tell whether other nodes have it. If this is the last copy, the model will be lost.",
            { OtherCopies: 0 } =>
                $"This node has the last online copy of {Plural.Format(preview.SlicesOnlyHere, "part")}. Unless " +
                "another copy appears, the network loses the model.",
            _ => $"When last reported, every part was on at least {Plural.Format(preview.OtherCopies, "other node")}.",
        });
    }

    public static void Write(TextOutput text, UnshareReply reply)
    {
        text.Line($"{reply.Name}@{reply.Revision} is no longer shared by this node");
        foreach (var folder in reply.Folders) text.Line($"Your files in {folder} are unchanged");
        if (reply.Deletes) WriteDeleted(text, reply);
        else WriteWaiting(text, reply);
        text.Line($"This node will not fetch {(reply.RuleCoversName ? "any revision of it" : "it")} again. To undo " +
            $"that: weightswarm accept {reply.Rule}");
    }

    private static void WriteDeleted(TextOutput text, UnshareReply reply)
    {
        foreach (var folder in reply.PendingFolders)
            text.Line($"{folder} will be deleted once its disk is available and writable: see `weightswarm status`");
        if (reply.InDonation && reply.PendingFolders.Count == 0)
            text.Line($"Deleted {FormatAmount(reply)} from donated folders");
    }

    private static void WriteWaiting(TextOutput text, UnshareReply reply)
    {
        if (reply.SlicesLeft > 0)
            text.Line($"{Plural.Format(reply.SlicesLeft, "part")} in donated folders, " +
                $"{ByteSize.FormatCompact(reply.BytesLeft)}, "
                + (reply.State is "local" or "proposed"
                    ? "will stay: no node copies a model that is not in the catalogue, and this may be the last copy"
                    : "will be deleted once other nodes' copies are audited: `weightswarm donations` shows the " +
                        "progress"));
        if (reply.InDonation)
            text.Line($"To free the space without waiting: `weightswarm unshare {reply.InfoHashV2[..12]} --now`");
    }

    private static string FormatAmount(UnshareReply reply) => reply.SlicesDeleted == 0 ? "the unverified parts"
        : $"{Plural.Format(reply.SlicesDeleted, "part")} ({ByteSize.FormatCompact(reply.BytesDeleted)})";
}
