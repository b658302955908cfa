namespace WeightSwarm.IntegrationTests.Daemon.Support;

/// <summary>A test that creates network namespaces. Skipped unless run as root.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal class NamespaceFactAttribute : FactAttribute
{
    public NamespaceFactAttribute()
    {
        if (!Environment.IsPrivilegedProcess) Skip = "creating network namespaces requires root: run the tests as root";
    }
}
