namespace WeightSwarm.Node.Lifecycle.Networks;

/// <summary>Work that the owner agreed to for the current network only.</summary>
public interface INetworkChangeListener
{
    /// <summary>Stops the work. The node leaves its network only after this has completed.</summary>
    Task StopForNetworkChangeAsync();
}
