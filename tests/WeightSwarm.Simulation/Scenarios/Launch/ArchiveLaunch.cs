using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios.Launch;

/// <summary>
/// A new founder opens an archive to strangers, with the default rules and timers. They join within 48 hours, most
/// behind NAT and each in a subnet of its own. In the days after that, a fifth of them pause permanently, reach a
/// monthly cap or vanish. One in twenty advertises every model and never answers. <see cref="SafetyOracle"/> watches
/// throughout.
/// </summary>
internal sealed class ArchiveLaunch(string name, int joiners, int days, bool gossips) : Scenario
{
    private const long SliceBytes = 128 * MiB, JoiningMs = 48 * Hour, SampleMs = 30 * Minute;
    private const int Founder = 0, Models = 6;

    /// <summary>The ways in which a volunteer stops serving. An old version does not say that it is paused.</summary>
    private enum Lapse { Pauses, ReachesCap, PausesOnOldVersion, Vanishes }

    public override string Name => name;

    public override string Description =>
        $"{joiners} strangers join in 48 h; in {days} more days a fifth pause or vanish, and a twentieth never answer";

    public override int DefaultNodes => 1 + joiners;

    protected override ReplicationPolicy Policy => ReplicationPolicy.Default;

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace)
    {
        PieceBytes = 16 << 20,
        FetchStepMs = 10 * Second,
        // The daemon's transfers never time out by themselves.
        FetchTimeoutMs = long.MaxValue,
        KeepsCancelledData = true,
        DownBytesPerSecond = 12_500_000,
        UpBytesPerSecond = 5_000_000,
    };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        // Its own source, so that the story does not depend on what the nodes do.
        var random = new SplitMix64(world.Seed ^ 0x6c61_756e_6368);
        var count = world.Nodes.Length - 1;
        var cheats = random.Pick(count, Math.Max(1, count / 20)).ConvertAll(joiner => world.Nodes[1 + joiner]);
        var oracle = new SafetyOracle(world, cheats, random.Split());
        PlaceNodes(world, cheats, random);
        world.Start(Founder);
        world.PublishCharter(Founder, world.Nodes[Founder].Id);
        foreach (var node in world.Nodes.Skip(1))
            world.In(random.NextBelow(JoiningMs), () => Join(world, node));
        for (var model = 0; model < Models; model++)
        {
            var (number, slices) = (model, 1 + (int)random.NextBelow(2));
            var atMs = random.NextBelow(model < Models * 2 / 3 ? JoiningMs : JoiningMs + days * Day * 3 / 4);
            world.In(atMs, () => Add(world, number, slices, cheats));
        }
        for (var lapse = 0; lapse < count / 5; lapse++)
        {
            var (kind, draws) = ((Lapse)(lapse % 4), random.Split());
            world.In(JoiningMs + random.NextBelow(days * Day * 3 / 4), () => StopServing(world, kind, draws));
        }

        while (world.NowMs < JoiningMs + days * Day)
        {
            world.RunFor(SampleMs);
            oracle.Check();
        }
        oracle.Report(figures);
    }

    private void PlaceNodes(SimWorld world, List<SimNode> cheats, SplitMix64 random)
    {
        world.Net.HasRelays = true;
        if (!gossips) world.IdealGossip = new IdealGossip(world);
        foreach (var node in world.Nodes)
        {
            var number = node.Number;
            world.Net.SetAddress(number, new IPAddress([80, (byte)(1 + number % 250), (byte)(number / 250), 1]));
            world.Net.Topology.BehindNat[number] = number != Founder && random.NextBelow(100) < 85;
            node.IsSilent = cheats.Contains(node);
            node.Disk.QuotaBytes = number == Founder || node.IsSilent ? 0 : 100 * SliceBytes;
        }
    }

    private static void Join(SimWorld world, SimNode node)
    {
        world.Start(node.Number, Founder);
        if (!node.IsSilent) return;
        foreach (var entry in world.Entries) Advertise(node, entry);
    }

    private static void Add(SimWorld world, int number, int slices, List<SimNode> cheats)
    {
        var entry = world.AddModel(Founder, number, slices, SliceBytes);
        foreach (var cheat in cheats.Where(cheat => cheat.Up)) Advertise(cheat, entry);
    }

    private static void Advertise(SimNode cheat, CatalogueEntry entry)
    {
        for (var slice = 0; slice < entry.Slices; slice++) cheat.Faults.AddUndetected(entry.ModelId, slice);
        cheat.Handle(
            new CoreInput.HeldSlicesReported(entry.ModelId, SliceSet.All(entry.Slices), InPlace: true),
            EventKind.Verified);
    }

    /// <summary>
    /// Picks a volunteer that stores something, because the catalogue is too small to give all a share.
    /// </summary>
    private static void StopServing(SimWorld world, Lapse lapse, SplitMix64 random)
    {
        var serving = world.Nodes.Skip(1).Where(node => node.Serves).ToList();
        var holders = serving.FindAll(node => node.Disk.Intact.Count > 0) is [_, ..] found ? found : serving;
        var node = holders[(int)random.NextBelow(holders.Count)];
        world.Log.Trace(world.NowMs, node.Number, $"stops serving: {lapse}");
        switch (lapse)
        {
            case Lapse.Vanishes:
                world.Stop(node.Number, hostToo: true);
                break;
            case Lapse.PausesOnOldVersion:
                node.PauseUnannounced();
                break;
            default:
                node.SetPaused(node.Now.UnixMs);
                if (lapse == Lapse.ReachesCap) world.In(Day + random.NextBelow(20 * Day), () => node.SetPaused(0));
                break;
        }
    }
}
