using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Formats the status sentence about models whose last copies are on this node.</summary>
public static class LastReplicaWarningFormatter
{
    /// <summary>
    /// Says for how many models this node has the last copy or one of the last two; empty if there is no such model.
    /// </summary>
    public static string Format(StatusReply reply)
    {
        var (models, only, last) = (reply.ModelsHeld, reply.ModelsOnlyHere, reply.ModelsLastCopies);
        if (last == 0) return "";
        if (models == 1) return $"Yours is {(only == 1 ? "the last copy" : "one of the last two copies")} online.";
        return only == 0 ? $"Yours is one of the last two copies online of {FormatCount(last)}."
            : $"Yours is the last copy online of {FormatCount(only)}"
                + (last == only ? "." : $", and one of the last two of {last - only} more.");

        string FormatCount(uint count) => count == models ? "each" : $"{count} of them";
    }
}
