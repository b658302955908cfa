using System.Reflection;
using System.Runtime.CompilerServices;
using WeightSwarm.Tests.Support;
using Xunit.Sdk;
using Xunit.v3;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>The place in which the owner carries out a remedy.</summary>
public enum Surface
{
    Terminal,
    Browser,
}

/// <summary>Like <see cref="RemedyFactAttribute"/>, for problems that a command and a button both clear.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RemedyTheoryAttribute : TheoryAttribute
{
    public RemedyTheoryAttribute(string problem, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        Problem = problem;
        Skip = Prerequisites.SkipWithoutNamespaces("create mount namespaces");
    }

    public string Problem { get; }
}

/// <summary>Runs a theory once for each <see cref="Surface"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class EachSurfaceAttribute : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(
        MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([.. Enum.GetValues<Surface>().Select(surface => new TheoryDataRow<Surface>(surface))]);

    public override bool SupportsDiscoveryEnumeration() => true;
}
