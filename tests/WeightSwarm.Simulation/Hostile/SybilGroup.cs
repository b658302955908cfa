using System.Net;
using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Hostile;

/// <summary>A group of Sybil nodes controlled by one attacker.</summary>
internal sealed class SybilGroup
{
    private const int FirstClaimers = 8, MaxEclipseNodes = 60;
    private const long RenewMs = 6 * 3_600_000;

    /// <summary>Interval at which squatters check for slices to claim.</summary>
    public const long SquatMs = 10_000;

    private readonly SimWorld _world;
    private readonly int _honest;
    private readonly List<SybilNode> _nodes = [];
    private bool _gone;

    /// <summary>
    /// Creates the group from every node after the first <c>honest</c> ones, with addresses in the given number of /24
    /// subnets.
    /// </summary>
    public SybilGroup(SimWorld world, int honest, int networks)
    {
        (_world, _honest) = (world, honest);
        for (var i = 0; honest + i < world.Nodes.Length; i++)
        {
            // Put each subnet in a different wider network, apart from those of the honest nodes.
            var network = i % networks;
            world.Net.SetAddress(honest + i, new IPAddress(
                [(byte)(100 + network / 256 % 100), (byte)network, (byte)(network / 256), (byte)(1 + i / networks)]));
        }
    }

    public IReadOnlyList<SybilNode> Nodes => _nodes;

    /// <summary>Joins the nodes over the given period, each with the given number of streams to honest nodes.</summary>
    public void Join(long overMs, int streams)
    {
        for (var number = _honest; number < _world.Nodes.Length; number++)
        {
            var node = new SybilNode(_world, number);
            _nodes.Add(node);
            _world.In(_world.Random.NextBelow(overMs), () => Join(node, streams));
        }
    }

    /// <summary>Claims all slices of a model immediately, and reports holding them after a delay.</summary>
    public void ClaimAndHold(CatalogueEntry entry, long afterMs)
    {
        foreach (var node in _nodes.Take(FirstClaimers))
            for (var slice = 0; slice < entry.Slices; slice++)
                node.PublishClaim(entry, slice, 1);
        _world.In(afterMs, () => _nodes.ForEach(n => n.PublishHolding(entry)));
    }

    /// <summary>
    /// Makes all nodes claim every under-replicated slice as soon as they see it and renew the claim every two minutes.
    /// They occasionally report a restart or, if they lie, steady progress and the pieces that they have.
    /// </summary>
    /// <returns>An action that claims new slices at once, instead of at the next scan.</returns>
    public Action Squat(bool lies = false)
    {
        const int perRound = 12;
        var claimed = new SortedDictionary<(Hash256, int), int>();
        var scan = 0;
        Scan();
        return () => ClaimAll(renew: false);

        void Scan()
        {
            if (_gone) return;
            ClaimAll(renew: scan % perRound == 0);
            scan++;
            _world.In(SquatMs, Scan);
        }

        void ClaimAll(bool renew)
        {
            foreach (var entry in _world.Entries)
                for (var slice = 0; slice < entry.Slices; slice++)
                    if (_world.Oracle.GetHolders(entry.ModelId, slice).Count < _world.Policy.Copies &&
                        (claimed.TryAdd((entry.ModelId, slice), scan) || renew))
                        foreach (var node in _nodes)
                            Claim(node, entry, slice, scan / perRound - claimed[(entry.ModelId, slice)] / perRound);
        }

        void Claim(SybilNode node, CatalogueEntry entry, int slice, int round)
        {
            if (lies)
                node.PublishClaim(entry, slice, Math.Min(99, round + 1), CreateProgressMap(entry, slice, round + 1));
            else node.PublishClaim(entry, slice, scan / perRound % 5 == 4 ? 0 : 1);
        }
    }

    /// <summary>Creates a progress map for the first given percent of a slice.</summary>
    private static SliceProgressMap CreateProgressMap(CatalogueEntry entry, int slice, int percent)
    {
        var pieces = new bool[entry.GetPieceRange(slice).Count];
        pieces.AsSpan(0, Math.Min(pieces.Length, pieces.Length * percent / 100 + 1)).Fill(true);
        return SliceProgressMap.FromPieces(pieces);
    }

    /// <summary>Makes each Sybil node that monitors an honest node report it as down.</summary>
    public void ReportFalseOutages()
    {
        var all = _world.Nodes.Select(n => n.Id).ToList();
        foreach (var subject in _world.Nodes.Take(_honest))
        {
            var monitors = MonitoringNodeSelector.Select(subject.Id, all);
            foreach (var node in _nodes.Where(n => monitors.Contains(n.Id))) node.ReportDown(subject.Id);
        }
    }

    /// <summary>Connects as many nodes as the victim would ever accept, within its first seconds.</summary>
    public void Eclipse(int victim)
    {
        foreach (var node in _nodes.Take(MaxEclipseNodes))
            _world.In(_world.Random.NextBelow(3_000), () => node.Dial(victim));
    }

    /// <summary>Removes all nodes simultaneously.</summary>
    public void Vanish()
    {
        _gone = true;
        foreach (var node in _nodes)
        {
            _world.Nodes[node.Number].Hostile = null;
            _world.Stop(node.Number, hostToo: true);
        }
    }

    private void Join(SybilNode node, int streams)
    {
        if (_gone) return;
        node.PublishNode();
        for (var i = 0; i < streams; i++) node.Dial((int)_world.Random.NextBelow(_honest));
        _world.In(RenewMs, () => Renew(node));
    }

    private void Renew(SybilNode node)
    {
        if (_gone) return;
        node.RenewRecords();
        _world.In(RenewMs, () => Renew(node));
    }
}
