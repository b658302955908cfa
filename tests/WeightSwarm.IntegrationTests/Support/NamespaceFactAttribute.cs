using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>A test that creates network namespaces. Skipped unless run as root.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal class NamespaceFactAttribute : FactAttribute
{
    public NamespaceFactAttribute()
    {
        Skip = Prerequisites.SkipWithoutRoot("create network namespaces");
    }
}
