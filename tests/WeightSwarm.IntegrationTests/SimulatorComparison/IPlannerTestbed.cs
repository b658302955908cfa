namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>A testbed on which replicas can be lost, released or falsely reported, and counted on disk.</summary>
internal interface IPlannerTestbed : ITestbed
{
    /// <summary>Number of nodes. Nodes are numbered from 0.</summary>
    int Nodes { get; }

    /// <summary>Number of slices in the model.</summary>
    int Slices { get; }

    /// <summary>Changes the model's replica target, as the founder.</summary>
    Task SetTargetCopiesAsync(int copies);

    /// <summary>Kills the given nodes simultaneously and permanently.</summary>
    Task KillAsync(IReadOnlyCollection<int> nodes);

    /// <summary>Starts draining a node.</summary>
    Task DrainAsync(int node);

    /// <summary>Destroys a node's data without the node noticing, so that it keeps reporting its holdings.</summary>
    Task LoseDataSilentlyAsync(int node);

    /// <summary>
    /// Takes a snapshot of what the running nodes report and what is on their disks. Returns null if the state changed
    /// during the snapshot, or if the previous one was too recent.
    /// </summary>
    Task<ReplicaSnapshot?> GetCopiesAsync();

    /// <summary>Returns the other nodes' replicas that a node does not count because they failed its audits.</summary>
    Task<IReadOnlySet<(int Holder, int Slice)>> GetDistrustedAsync(int node);

    /// <summary>
    /// Counts the slices that the running nodes have trashed and not restored, and how many of them lacked proofs.
    /// </summary>
    Task<(int Slices, int Unproven)> CountTrashAsync();
}
