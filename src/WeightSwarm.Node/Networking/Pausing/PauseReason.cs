namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Why nothing may move now.</summary>
/// <param name="Name">Stable, in kebab-case: programs compare it.</param>
/// <param name="What">In words, such as "you have paused it".</param>
/// <param name="Remedy">How to go on, with the command in backticks.</param>
/// <param name="UntilMs">When it ends by itself, Unix milliseconds; null: that is not known.</param>
internal sealed record PauseReason(string Name, string What, string Remedy, long? UntilMs = null);

/// <summary>Something for which a node may have to rest. May be called from any thread.</summary>
internal interface IPauseSource
{
    /// <summary>The reason, as it stands now; null: none.</summary>
    PauseReason? Look();
}
