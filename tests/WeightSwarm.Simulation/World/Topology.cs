namespace WeightSwarm.Simulation.World;

/// <summary>Network topology: the directions in which packets pass, and which nodes accept connections.</summary>
internal sealed class Topology(int nodes)
{
    private readonly HashSet<long> _blocked = [], _undialable = [];

    /// <summary>Each node's partition. Only nodes with equal numbers reach each other.</summary>
    public int[] Side { get; } = new int[nodes];

    /// <summary>Nodes behind NAT, which dial out but cannot be dialled.</summary>
    public bool[] BehindNat { get; } = new bool[nodes];

    /// <summary>Drops packets in one direction only.</summary>
    public void Block(int from, int to) => _blocked.Add(GetKey(from, to));

    /// <summary>Lets packets pass again in one direction.</summary>
    public void Unblock(int from, int to) => _blocked.Remove(GetKey(from, to));

    /// <summary>Prevents dialling in one direction only, as a firewall or missing route does.</summary>
    public void ForbidDial(int from, int to) => _undialable.Add(GetKey(from, to));

    public bool Passes(int from, int to) =>
        Side[from] == Side[to] && (_blocked.Count == 0 || !_blocked.Contains(GetKey(from, to)));

    /// <summary>Whether packets pass both ways and the target accepts the connection.</summary>
    public bool CanDial(int from, int to) => Passes(from, to) && Passes(to, from) && !BehindNat[to] &&
        (_undialable.Count == 0 || !_undialable.Contains(GetKey(from, to)));

    private static long GetKey(int from, int to) => (long)from << 32 | (uint)to;
}
