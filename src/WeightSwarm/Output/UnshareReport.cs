using System.Text.Json;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>The output of <c>unshare</c>.</summary>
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

    /// <summary>Writes what a deletion would lose.</summary>
    public static void WriteLoss(TextOutput text, UnshareReply preview)
    {
        text.Line($"This deletes {FormatAmount(preview)} of {preview.Name}@{preview.Revision} from donated folders.");
        text.Line(preview switch
        {
            { HasOtherCopies: false } =>
                "This node cannot tell whether others have it. If this is the last copy, the model is lost.",
            { OtherCopies: 0 } =>
                $"Yours is the last copy online of {Plural.Format(preview.SlicesOnlyHere, "part")}. "
                + "Unless another turns up, the model is lost to the network.",
            _ => $"Every part is also on at least {Plural.Format(preview.OtherCopies, "other node")}, "
                + "by their last reports.",
        });
    }

    public static void Write(TextOutput text, UnshareReply reply)
    {
        text.Line($"{reply.Name}@{reply.Revision} is not shared by this node any more");
        foreach (var folder in reply.Folders) text.Line($"Your files stay as they are in {folder}");
        if (reply.Deletes) WriteDeleted(text, reply);
        else WriteWaiting(text, reply);
        text.Line($"No copy of it{(reply.RuleCoversName ? ", in any revision," : "")} is taken again. "
            + $"To allow that: weightswarm accept {reply.Rule}");
    }

    private static void WriteDeleted(TextOutput text, UnshareReply reply)
    {
        foreach (var folder in reply.PendingFolders)
            text.Line($"{folder} is deleted as soon as its disk is present and writable: see `weightswarm status`");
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
                    : "will go once other nodes have proved their copies: `weightswarm donations` shows how far "
                        + "that is"));
        if (reply.InDonation)
            text.Line($"To free the space without waiting: `weightswarm unshare {reply.InfoHashV2[..12]} --now`");
    }

    private static string FormatAmount(UnshareReply reply) => reply.SlicesDeleted == 0 ? "the unverified parts"
        : $"{Plural.Format(reply.SlicesDeleted, "part")} ({ByteSize.FormatCompact(reply.BytesDeleted)})";
}
