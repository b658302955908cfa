using System.Text.Json;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>
/// Checks that the pages of a listing advance. Rows are compared by their property <paramref name="key"/>, because a
/// mirror that ignores the cursor may still change it, and the rows' counters, in every reply.
/// </summary>
internal sealed class ListingPages(HubModelReference target, string subject, string key)
{
    // A server may filter a page after it has selected its rows.
    private const int MaxEmptyInARow = 4;

    private readonly HashSet<ulong> _seen = [];
    private int _empty;

    public int Count { get; private set; }

    /// <exception cref="CommandException">The page has only rows of earlier ones.</exception>
    public void Add(IEnumerable<JsonElement> rows)
    {
        var before = _seen.Count;
        var keys = rows.Select(row => HubJsonParser.ReadString(row, key)).ToList();
        _seen.UnionWith(keys.Select(one => Hash256.Compute(Encoding.UTF8.GetBytes(one)).Prefix));
        _empty = keys.Count == 0 ? _empty + 1 : 0;
        Count++;
        if (_seen.Count > before || _empty is > 0 and <= MaxEmptyInARow) return;
        throw HubJsonParser.NotAHubError(
            target, $"page {Count} of {subject} repeats an earlier page; choose another server with --hub URL");
    }
}
