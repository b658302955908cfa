namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Looks at one thing, and says what is wrong with it now.</summary>
internal interface ITroubleSource
{
    /// <summary>Every trouble that there is at this moment. May take as long as a disk takes to answer.</summary>
    Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation);
}
