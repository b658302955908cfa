namespace WeightSwarm.Tests.Support;

/// <summary>Repeats <see cref="MemoryMeasuringTests"/>, because each assembly needs its own definition.</summary>
[CollectionDefinition(MemoryMeasuringTests.Name, DisableParallelization = true)]
public sealed class MemoryMeasuringNodeTests;
