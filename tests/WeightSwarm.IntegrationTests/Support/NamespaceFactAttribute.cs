using System.Runtime.CompilerServices;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>A test that creates network namespaces. Skipped without the privileges.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal class NamespaceFactAttribute : FactAttribute
{
    public NamespaceFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        Skip = Prerequisites.SkipWithoutNamespaces("create network namespaces");
    }
}
