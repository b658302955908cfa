using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Says whether strangers can find added models, in one line for each reason.</summary>
internal static class FindabilityReport
{
    public static void Write(TextOutput text, IReadOnlyList<AddResult> results)
    {
        foreach (var same in results.Where(one => one.Findable is not null).GroupBy(GetReason))
        {
            var (first, others) = (same.First(), same.Count() - 1);
            var line = results.Count == 1 ? first.Findable.Text : $"{first.Model.Name}: {first.Findable.Text}";
            if (others > 0) line += $". Likewise {Plural.Format(others, "other model")}";
            if (others > 0 && first.Findable.Command.Length > 0)
                line += "; `weightswarm show MODEL` prints the command for each";
            text.Field("Findable", line);
        }
    }

    // A cache may still get a proof, but a plain folder never does.
    private static string GetReason(AddResult result) =>
        result.Findable.GetState() == Findability.NoProof ? result.Findable.Text : result.Findable.State;
}
