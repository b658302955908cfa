namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Tests that measure time, rates or CPU use. They run serially after all other tests, whose parallelism is set in
/// xunit.runner.json. A filter cannot select a collection, so each class also has the trait <c>runs=alone</c>.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class SerialTests
{
    internal const string Name = "alone";
}
