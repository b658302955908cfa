using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Ten quiet days in which most records are kept alive only by renewals. One node is offline for two days and another
/// joins at the end; both must learn all records.
/// </summary>
internal sealed class LeaseRenewals : RealScenario
{
    private const int Days = 10, AwayDays = 2;

    public override string Name => "renewals";
    public override string Description =>
        $"{Days} days of renewals; a node offline for {AwayDays} days and a newcomer learn the renewed records";
    public override int DefaultNodes => 12;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var newcomer = world.Nodes.Length - 1;
        var away = 1 + (int)world.Random.NextBelow(newcomer - 1);
        SetQuota(world, 100L << 30);
        StartFirst(world, newcomer, Second);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++)
            world.AddModel((int)world.Random.NextBelow(newcomer), model, Slices, 128 * MiB);
        figures["s to target copies"] = WaitForCopies(world, Copies, Day / 2) / Second;
        world.RunFor((Days - AwayDays) * Day);
        figures["records that renewals keep"] = CountRenewedRecords(world.Nodes[0]);
        world.Stop(away, hostToo: true);
        world.RunFor(AwayDays * Day);
        if (CountRenewedRecords(world.Nodes[0]) < newcomer)
            throw new ScenarioFailedException(
                $"only {CountRenewedRecords(world.Nodes[0])} records are kept alive by renewals");
        figures["ms until the one away knows all"] = MeasureCatchUp(world, away);
        figures["ms until the newcomer knows all"] = MeasureCatchUp(world, newcomer);
        AssertConverges(world, figures, 5 * Minute);
        AssertNothingReleased(world);
    }

    /// <summary>Starts a node and returns the time until it has all of the first node's records.</summary>
    private static long MeasureCatchUp(SimWorld world, int number)
    {
        world.Start(number, 0);
        var node = world.Nodes[number];
        return world.RunUntil($"n{number} has all records", 30 * Second, 10,
            () => world.Nodes[0].Core.Records.All(r => node.Core.FindRecordByShortId(r.Id.Prefix) is not null),
            () => $"{node.Core.Records.Count()} of {world.Nodes[0].Core.Records.Count()} records");
    }

    private static int CountRenewedRecords(SimNode node) => node.Core.Records.Count(
        r => LeaseRenewalCodec.MayRenew(r.Kind)
        && r.IssuedMs + r.TtlMs + node.Core.Charter!.Policy.Timings.ClockSkewMs <
            node.Now.UnixMs);
}
