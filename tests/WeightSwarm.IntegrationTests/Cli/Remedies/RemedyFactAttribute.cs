using System.Runtime.CompilerServices;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>A test that causes the named problem and runs its remedy. Skipped without the privileges.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RemedyFactAttribute : FactAttribute
{
    public RemedyFactAttribute(string problem, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        Problem = problem;
        Skip = Prerequisites.SkipWithoutNamespaces("create mount namespaces");
    }

    public string Problem { get; }
}
