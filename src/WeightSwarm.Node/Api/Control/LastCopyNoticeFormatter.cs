using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Tells the owner for how many models this node holds one of the last copies.</summary>
public static class LastCopyNoticeFormatter
{
    /// <summary>
    /// Formats a sentence that says for how many models this node has the last copy or one of the last two. Returns an
    /// empty string if there are no such models.
    /// </summary>
    public static string Format(StatusReply reply)
    {
        var (models, only, last) = (reply.ModelsHeld, reply.ModelsOnlyHere, reply.ModelsLastCopies);
        if (last == 0) return "";
        if (models == 1) return $"Yours is {(only == 1 ? "the last copy" : "one of the last two copies")}.";
        return only == 0 ? $"Yours is one of the last two copies of {FormatCount(last)}."
            : $"Yours is the last copy of {FormatCount(only)}"
                + (last == only ? "." : $", and one of the last two copies of {last - only} more.");

        string FormatCount(uint count) => count == models ? "each" : $"{count} of them";
    }
}
