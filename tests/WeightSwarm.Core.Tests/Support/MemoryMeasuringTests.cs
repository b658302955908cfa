namespace WeightSwarm.Tests.Support;

/// <summary>Tests that measure process-wide memory and therefore must not run in parallel with others.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class MemoryMeasuringTests
{
    public const string Name = "memory is measured";
}
