namespace WeightSwarm.Simulation.Reports;

/// <summary>The result of running one scenario with one seed.</summary>
/// <param name="Scenario">Scenario name.</param>
/// <param name="Seed">Random seed.</param>
/// <param name="Nodes">Number of nodes.</param>
/// <param name="Failure">Failure message, or null if the run passed.</param>
/// <param name="LogHash">SHA-256 of the event log.</param>
/// <param name="SimulatedMs">Elapsed virtual time.</param>
/// <param name="RealMs">Elapsed real time. This and the next two values vary between runs.</param>
/// <param name="PlannerMs">Real time spent in ticks that ran the planner.</param>
/// <param name="CpuMs">Processor time of the process, including JIT and garbage collection.</param>
/// <param name="PeakMiB">Peak memory of the process so far.</param>
/// <param name="Figures">Measurements by name.</param>
internal sealed record RunResult(
    string Scenario, ulong Seed, int Nodes, string? Failure, string LogHash, long SimulatedMs, long RealMs, long CpuMs,
    long PlannerMs, long PeakMiB, SortedDictionary<string, long> Figures);
