using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Node.Catalogue.Provenance;

public sealed class CommitProofPolicyTests
{
    private readonly ModelCommit _commit = new(TestRecords.EntryValue("org/model"));

    [Fact]
    public void InvalidProof_IsRefused_OnlyFromASite()
    {
        var invalid = CommitProofResult.Reject("the proof is invalid");

        new CommitProofPolicy().Enforce(_commit, invalid);
        Assert.Throws<CommandException>(() => new CommitProofPolicy { IsFromSite = true }.Enforce(_commit, invalid));
    }

    [Fact]
    public void File_ThatContradictsItsProof_IsHandedOutOnlyByTheModelsId()
    {
        var file = new CommitFileMatch(new ManifestFile("a", 1, default, default), new('0', 40), IsPointer: false);
        var result = CommitProofResult.Create(proof: null, new CommitComparisonResult(1, 1) { Mismatches = [file] });
        var id = $"{_commit.ModelId}";

        new CommitProofPolicy(id[..8]).Enforce(_commit, result);
        foreach (var reference in new[] { "", id[..7], "org/model" })
            Assert.Throws<CommandException>(() => new CommitProofPolicy(reference).Enforce(_commit, result));
    }
}
