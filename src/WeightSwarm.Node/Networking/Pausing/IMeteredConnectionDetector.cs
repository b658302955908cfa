namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Detects whether the machine's internet connection is metered.</summary>
internal interface IMeteredConnectionDetector
{
    /// <summary>Whether the system reports the connection as metered. May take several seconds.</summary>
    Task<bool> IsMeteredAsync();
}
