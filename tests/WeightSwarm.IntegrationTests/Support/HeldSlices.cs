using System.Text.Json;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Reads from `why` which slices a node holds.</summary>
internal static class HeldSlices
{
    /// <summary>Returns the slices that one node reports for a holder; empty if it does not know the model.</summary>
    /// <param name="observer">The node to query.</param>
    /// <param name="model">The model's name.</param>
    /// <param name="holder">The node whose slices are returned.</param>
    /// <param name="claims">Whether to return the slices being fetched instead of those held.</param>
    public static async Task<SortedSet<int>> GetAsync(
        DaemonProcess observer, string model, DaemonProcess holder, bool claims = false)
    {
        var why = await observer.RunAsync("why", model);
        if (why.ExitCode == 3) return [];
        return
        [
            .. why.Succeeded().Json.GetProperty("slices").EnumerateArray()
                .Where(slice => slice.GetProperty("copies").EnumerateArray()
                    .Any(copy => BelongsTo(copy, holder.Id, claims)))
                .Select(slice => slice.GetProperty("slice").GetInt32()),
        ];
    }

    private static bool BelongsTo(JsonElement copy, string node, bool claim) =>
        copy.GetProperty("node_id").GetString() == node && copy.GetProperty("claim").GetBoolean() == claim;
}
