namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Says whether the machine's way to the internet is paid for by volume.</summary>
internal interface IMeteredLink
{
    /// <summary>Whether it is, as far as the system knows. May take seconds.</summary>
    Task<bool> IsMeteredAsync();
}
