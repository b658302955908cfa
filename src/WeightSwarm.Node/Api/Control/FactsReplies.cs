using WeightSwarm.Core.Content.Formats;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>What is known of weights, as the CLI gets it.</summary>
internal static class FactsReplies
{
    /// <summary>Of what was just read.</summary>
    public static ModelFactsInfo Of(ModelFacts facts) => Of(facts.Facts, facts.MissingShards);

    /// <summary>Of an entry; null where nobody looked. Which shards lack, the names of the others say.</summary>
    public static ModelFactsInfo? Of(Core.Content.Models.Entry entry, IEnumerable<string> paths) =>
        entry.Facts is { } facts
        ? Of(facts, ShardSets.Of(paths.Where(path => FileForms.IsWeights(FileForms.Of(path, [])))).Missing
            .Concat(facts.Missing).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        : null;

    /// <summary>Which weight files a model lacks, as its entry says; null where none is known to.</summary>
    public static MissingFiles? MissingOf(Core.Content.Models.Entry entry)
    {
        if (entry.Facts is not { } facts || facts.ShardsPresent == facts.ShardsExpected) return null;
        var missing = new MissingFiles { Count = (uint)(facts.ShardsExpected - facts.ShardsPresent) };
        missing.Paths.AddRange(facts.Missing);
        return missing;
    }

    private static ModelFactsInfo Of(Core.Content.Formats.Facts facts, IEnumerable<string> missing)
    {
        var info = new ModelFactsInfo
        {
            Parameters = (ulong)facts.Parameters,
            Architecture = facts.Architecture,
            ShardsPresent = (uint)facts.ShardsPresent,
            ShardsExpected = (uint)facts.ShardsExpected,
            BrokenFiles = (uint)facts.BrokenFiles,
        };
        info.Dtypes.AddRange(facts.Dtypes.Select(d => new DtypeInfo
        {
            Dtype = d.Dtype,
            Parameters = (ulong)d.Parameters,
            Bytes = (ulong)d.Bytes,
        }));
        info.MissingShards.AddRange(missing);
        info.Hazards.AddRange(facts.Hazards);
        info.MadeFrom.AddRange(facts.Related.MadeFrom);
        return info;
    }
}
