using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>A test that creates network namespaces. Skipped without the privileges.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal class NamespaceFactAttribute : FactAttribute
{
    public NamespaceFactAttribute()
    {
        Skip = Prerequisites.SkipWithoutNamespaces("create network namespaces");
    }
}
