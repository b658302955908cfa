using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>For how many of its models a node has one of the last copies, in words for its owner.</summary>
public static class LastCopyWords
{
    /// <summary>"Yours is the last copy of 2 of them."; empty where others have enough.</summary>
    public static string Of(StatusReply reply)
    {
        var (models, only, last) = (reply.ModelsHeld, reply.ModelsOnlyHere, reply.ModelsLastCopies);
        if (last == 0) return "";
        if (models == 1) return $"Yours is {(only == 1 ? "the last copy" : "one of the last two copies")}.";
        return only == 0 ? $"Yours is one of the last two copies of {OfThem(last)}."
            : $"Yours is the last copy of {OfThem(only)}"
                + (last == only ? "." : $", and one of the last two of {last - only} more.");

        string OfThem(uint count) => count == models ? "each" : $"{count} of them";
    }
}
