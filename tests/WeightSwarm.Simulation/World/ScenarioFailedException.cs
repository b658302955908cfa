namespace WeightSwarm.Simulation.World;

/// <summary>An invariant was violated, or an expected condition was not met in time.</summary>
public sealed class ScenarioFailedException(string message) : Exception(message);
