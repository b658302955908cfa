using WeightSwarm.Core;
using WeightSwarm.Core.Models;
using WeightSwarm.Core.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Views;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Control;

/// <summary>Models as the CLI gets them.</summary>
internal static class ModelReplies
{
    public static ModelInfo Of(SwarmCore core, Core.Models.Entry entry)
    {
        var held = core.Held.GetValueOrDefault(entry.ModelId) ?? SliceSet.Empty;
        var view = core.View?.Find(entry.ModelId);
        return new ModelInfo
        {
            Name = entry.Model,
            Revision = entry.Revision,
            InfoHashV1 = Convert.ToHexStringLower(entry.InfoHashV1.AsSpan()),
            InfoHashV2 = entry.ModelId.ToString(),
            Bytes = (ulong)entry.Bytes,
            Files = (uint)entry.Files,
            Slices = (uint)entry.Slices,
            PieceLength = (ulong)entry.PieceLength,
            PiecesPerSlice = (uint)entry.PiecesPerSlice,
            Licence = entry.Licence,
            Source = entry.Source,
            Origin = entry.Origin,
            TargetCopies = (uint)(view?.Target(core.View!.Policy)
                ?? (entry.Copies > 0 ? entry.Copies : core.Charter?.Policy.Copies ?? 0)),
            State = entry.Active ? "active" : "withdrawn",
            SlicesHeld = (uint)held.Count,
            BytesHeld = (ulong)held.Slices.Sum(entry.SliceBytes),
            InPlace = view?.Holders.Any(h => h.Node == core.Self && h.InPlace) ?? false,
            AddedMs = (ulong)(view?.AddedMs ?? core.GetEntries(entry.ModelId).Min(e => (long?)e.Dates.AddedMs) ?? 0),
            Missing = FactsReplies.MissingOf(entry),
        };
    }

    public static V1.FileInfo Of(Core.Models.ManifestFile file) => new()
    {
        Path = file.Path,
        Bytes = (ulong)file.Bytes,
        Sha256 = file.Sha256.ToString(),
    };

    public static IEnumerable<HolderInfo> Holders(SwarmCore core, ModelView view, Instant now) =>
        view.Holders.Select(holder =>
    {
        var node = core.View!.Nodes.GetValueOrDefault(holder.Node);
        var counted = Enumerable.Range(0, view.Entry.Slices)
            .Where(holder.Verified.Contains)
            .Any(s =>
                SliceCounter.Explain(view, s, core.View, now).Copies.Any(c => c.Node == holder.Node && c.Counted));
        return new HolderInfo
        {
            NodeId = holder.Node.ToString(),
            Slices = (uint)holder.Verified.Count,
            Online = holder.Node == core.Self || node is { AbsentSinceMs: null },
            Counted = counted,
            InPlace = holder.InPlace,
            AbsentS = (ulong)((node?.AbsentMs(now) ?? 0) / 1000),
        };
    });
}
