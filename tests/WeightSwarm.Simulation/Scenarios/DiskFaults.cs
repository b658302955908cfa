using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Disks corrupt data, fill up and disappear. At most four of each slice's five replicas are damaged, and the damage is
/// found within a day. A volume that disappears returns intact after some hours.
/// </summary>
internal sealed class DiskFaults : RealScenario
{
    public override string Name => "disk-faults";
    public override string Description =>
        "slices rot unnoticed for up to a day, volumes vanish and return, disks fill up";
    public override int DefaultNodes => 20;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        Fill(world, figures);
        var full = world.Random.Pick(world.Nodes.Length, 4).Select(n => world.Nodes[n]).ToList();
        foreach (var node in full)
        {
            node.Disk.QuotaBytes = node.Disk.UsedBytes;
            node.Transfers.ReportCapacity();
        }
        figures["slices rotten"] = CorruptReplicas(world);
        foreach (var node in world.Random.Pick(world.Nodes.Length, 2)) VanishAndReturn(world, world.Nodes[node]);
        for (var hour = 0; hour < 30; hour++)
        {
            world.RunFor(Hour);
            var lost = world.CountLostSlices(_ => true);
            if (lost > 0) throw new ScenarioFailedException($"I1: {lost} slices have no intact copy left");
        }
        if (world.Nodes.Any(n => n.Faults.Undetected.Count > 0))
            throw new ScenarioFailedException("corruption was not detected");
        AssertNothingReleased(world);
        AssertConverges(world, figures, 5 * Minute);
    }

    private static int CorruptReplicas(SimWorld world)
    {
        var corrupted = 0;
        foreach (var entry in world.Entries)
            for (var slice = 0; slice < entry.Slices; slice++)
            {
                var holders = world.Oracle.GetHolders(entry.ModelId, slice).ToList();
                var hit = (int)world.Random.NextBelow(holders.Count);
                foreach (var at in world.Random.Pick(holders.Count, hit))
                    CorruptReplica(world, world.Nodes[holders[at]], entry.ModelId, slice);
                corrupted += hit;
            }
        return corrupted;
    }

    private static void CorruptReplica(SimWorld world, SimNode node, Hash256 model, int slice)
    {
        node.Disk.Intact.Remove((model, slice));
        node.Faults.AddUndetected(model, slice);
        world.Log.Add(world.NowMs, node.Number, EventKind.Fault, slice);
        world.In(world.Random.NextBelow(Day), () =>
        {
            node.Faults.MarkDetected(model, slice);
            node.Handle(new CoreInput.SliceLost(model, slice), EventKind.Fault);
        });
    }

    private static void VanishAndReturn(SimWorld world, SimNode node)
    {
        foreach (var held in node.Disk.Intact.Keys.GroupBy(k => k.Model).ToList())
        {
            var slices = SliceSet.Create(held.Select(k => k.Slice));
            node.Handle(new CoreInput.UnavailableSlicesChanged(held.Key, slices), EventKind.Fault);
            world.In(6 * Hour,
                () => node.Handle(new CoreInput.UnavailableSlicesChanged(held.Key, SliceSet.Empty), EventKind.Fault));
        }
    }
}
