using WeightSwarm.Cli.Commands;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Tests the total of several selections. A proof is a commit, "!" and a problem, or empty for none.</summary>
public sealed class SelectionRestorerTests
{
    [Theory]
    [InlineData("a a a", "a")]
    [InlineData("a b a", "")]
    [InlineData("a  a", "")]
    [InlineData(" a", "")]
    [InlineData("a !unavailable a", "!unavailable")]
    [InlineData("!wrong !unavailable", "!wrong")]
    public void Total_ClaimsACommit_OnlyIfEverySelectionMatchesIt(string proofs, string expected)
    {
        var results = proofs.Split(' ').Select(Create).ToList();

        foreach (var next in results.Skip(1)) SelectionRestorer.Add(results[0], next);

        Assert.Equal(Create(expected).Proof, results[0].Proof);
        Assert.Equal((uint)results.Count, results[0].Files);
    }

    private static RestoreResult Create(string proof) => new()
    {
        Model = new ModelInfo(),
        Files = 1,
        Proof = proof switch
        {
            "" => null,
            ['!', .. var problem] => new() { Problem = problem, WrongFile = problem == "wrong" },
            _ => new() { Commit = proof },
        },
    };
}
