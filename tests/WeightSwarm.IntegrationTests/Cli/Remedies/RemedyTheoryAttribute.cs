using System.Reflection;
using WeightSwarm.Tests.Support;
using Xunit.Sdk;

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
    public RemedyTheoryAttribute(string problem)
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
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) =>
        Enum.GetValues<Surface>().Select(surface => new object[] { surface });
}
