using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Volumes disappear, come up empty or are mounted read-only, some during downloads and one for longer than the grace
/// period. One daemon restarts meanwhile. The daemon treats all three cases alike, because its marker file is missing
/// or not writable: it reports the volume as unavailable, keeps its holdings and fetches no replacements. Nothing is
/// deleted when the volume returns.
/// </summary>
internal sealed class Mounts : RealScenario
{
    public override string Name => "mounts";
    public override string Description =>
        "volumes vanish, come up empty or read-only, for 6 hours to 5 days, and come back";
    public override int DefaultNodes => 16;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        Fill(world, figures);
        var nodes = world.Random.Pick(world.Nodes.Length, 4).ConvertAll(n => world.Nodes[n]);
        long[] outageMs = [6 * Hour, 5 * Day, 2 * Day, Day];
        for (var model = 0; model < 2; model++) world.AddModel(world.PickLiveNode(), Models + model, Slices, 128 * MiB);
        world.RunFor(11 * Minute);
        world.FetchStarted = (node, _, slice) =>
        {
            if (!node.Disk.Mounted)
                throw new ScenarioFailedException(
                    $"n{node.Number} fetches slice {slice} while its volume is unavailable");
        };
        for (var i = 0; i < nodes.Count; i++)
        {
            nodes[i].Unmount();
            world.In(outageMs[i], nodes[i].Mount);
        }
        var held = nodes.ToDictionary(n => n, n => n.Disk.Intact.Keys.ToHashSet());
        world.RunFor(Hour);
        world.Stop(nodes[1].Number, hostToo: false);
        world.RunFor(Minute);
        world.Start(nodes[1].Number, world.PickLiveNode());
        for (var hour = 0; hour < 6 * 24; hour++)
        {
            world.RunFor(Hour);
            PowerCuts.AssertNothingLost(world);
            foreach (var node in nodes) AssertHoldingsAdvertised(world, node);
        }
        foreach (var (node, slices) in held)
            if (!slices.IsSubsetOf(node.Disk.Intact.Keys))
                throw new ScenarioFailedException($"n{node.Number} lost slices from a volume that came back");
        AssertNothingReleased(world);
        AssertConverges(world, figures, 10 * Minute);
    }

    /// <summary>Checks that another node still sees the full holdings of a node whose volume is unavailable.</summary>
    private static void AssertHoldingsAdvertised(SimWorld world, SimNode node)
    {
        var other = world.Nodes.First(n => n != node);
        foreach (var model in node.Disk.Intact.Keys.GroupBy(k => k.Model))
        {
            var advertised =
                other.Core.Records.FirstOrDefault(r => r.Author == node.Id && r.Kind == RecordKind.Holding &&
                RecordBodyCodec.GetModel(r) == model.Key) is { } record
                ? Core.Content.Models.SliceSet.FromBitmap(RecordBodyCodec.ReadHolding(record).Verified.Span, 1 << 16)
                    .Count
                : 0;
            if (advertised < model.Count() && !node.Disk.Mounted)
                throw new ScenarioFailedException(
                    $"n{node.Number} advertises {advertised} slices but has {model.Count()} on an unavailable volume");
        }
    }
}
