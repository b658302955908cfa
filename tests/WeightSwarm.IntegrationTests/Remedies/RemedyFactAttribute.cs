namespace WeightSwarm.IntegrationTests.Remedies;

/// <summary>A test that causes the named problem and runs its remedy. Skipped unless run as root.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RemedyFactAttribute : FactAttribute
{
    public RemedyFactAttribute(string problem)
    {
        Problem = problem;
        if (!Environment.IsPrivilegedProcess) Skip = "creating mount namespaces requires root: run the tests as root";
    }

    public string Problem { get; }
}
