namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>
/// The environment of a scenario: real daemons on separate machines, or simulated nodes. Both use the drill timing
/// profile, the links of <see cref="TestbedSettings"/>, and one model that every node sees.
/// </summary>
internal interface ITestbed : IAsyncDisposable
{
    /// <summary>Current time on the testbed, in ms.</summary>
    long NowMs { get; }

    /// <summary>
    /// Starts a node and joins it to the network. Node 0 creates the network and all others know its address.
    /// </summary>
    Task JoinAsync(int node);

    /// <summary>Adds the model on a node, which then holds all of it in place. Node 0 must add it first.</summary>
    /// <param name="node">The node's number.</param>
    /// <param name="copies">The entry's replica target; 0 for the network's default.</param>
    Task AddAsync(int node, int copies = 0);

    /// <summary>Partitions the network: only nodes on the same side can reach each other.</summary>
    Task PartitionAsync(Func<int, int> sideOf);

    /// <summary>
    /// Starts an unknown peer that floods a node with forged records at
    /// <see cref="TestbedSettings.FloodBytesPerSecond"/>.
    /// </summary>
    Task FloodAsync(int victim);

    /// <summary>Changes a node's donation, which makes it publish a new node record.</summary>
    Task DonateAsync(int node, long bytes);

    /// <summary>Returns a node's view of the network.</summary>
    Task<ObservedNodeState> GetViewAsync(int node);

    /// <summary>Returns the number of gossip bytes that a node has sent.</summary>
    Task<long> GetSentBytesAsync(int node);

    /// <summary>Lets time pass until the condition holds.</summary>
    Task UntilAsync(string what, Func<Task<bool>> condition);
}

/// <summary>One node's view of the network.</summary>
/// <param name="Online">Numbers of the other nodes that it considers online.</param>
/// <param name="Copies">Lowest replica count of any slice among online nodes; -1 if the model is unknown.</param>
/// <param name="Held">Number of slices held.</param>
/// <param name="Fetching">Number of slices being fetched.</param>
/// <param name="Banned">Number of banned peers.</param>
/// <param name="Donated">Each other node's donation in bytes, by node number.</param>
internal sealed record ObservedNodeState(
    IReadOnlySet<int> Online, int Copies, int Held, int Fetching, int Banned,
    IReadOnlyDictionary<int, long> Donated);
