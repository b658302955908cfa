namespace WeightSwarm.Simulation.World;

/// <summary>The run reached the caller's time limit before the scenario ended. This is not a failure.</summary>
internal sealed class RunOverException : Exception;
