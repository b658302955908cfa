using System.Collections.Immutable;
using WeightSwarm.Control.Models;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Control.Models;

public sealed class ProposalEffectsTests
{
    private const string Commit = "0123456789012345678901234567890123456789";

    [Theory]
    [InlineData("org/new", "v2", 2, "")]
    [InlineData("org/new", "v2", 64, "asks for 64 copies instead of 2")]
    [InlineData("org/model", "v2", 0, "becomes main of org/model, which is now org/model@012345678901")]
    [InlineData("org/model", Commit, 0, "claims the catalogued commit 012345678901, and may be served for it")]
    [InlineData("Org/Model", "v2", 0, "differs only in case from org/model")]
    [InlineData("ORG/new", "v2", 0, "has an organisation that differs only in case from that of org/model")]
    [InlineData("org/former", "v2", 0, "takes a name that now refers to org/model")]
    [InlineData("else/model", "v2", 0, "shares its short name with org/model")]
    public void List_NamesTheEffect(string name, string revision, int copies, string expected)
    {
        var aliases = ModelAliases.Create([], ["org/former"]);
        var view = new SwarmView
        {
            Version = 1,
            Self = default,
            Policy = new ReplicationPolicy(2, TimingProfile.Drill, FailureDomainRule.Node, 1 << 20),
            EpochSalt = default,
            Nodes = ImmutableSortedDictionary<NodeId, NodeView>.Empty,
            Models = [new ModelView(NamedEntry.Create("org/model", Commit, 1) with { Aliases = aliases }, [], [])],
        };
        var entry = NamedEntry.Create(name, revision, 2) with { Copies = copies };

        var effects = ProposalEffects.List(new CatalogueProposal(default, entry, "", 0, null), view, false, 1000);

        Assert.Contains(expected, effects.DefaultIfEmpty(""));
    }

    [Theory]
    [InlineData("model.safetensors", "safe-formats-only")]
    [InlineData("run.py", "contains-code")]
    [InlineData("pytorch_model.bin", "contains-pickle")]
    [InlineData("weights.bin", "unknown")]
    public void DeclaredSafe_GivesWayToTheFileNames(string path, string label) =>
        Assert.Equal(label, Assert.Single(ModelSafetyLabels.AddImplied([ModelSafetyLabels.SafeFormatsOnly], [path])));
}
