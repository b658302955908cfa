using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Tests.Protocol;

public sealed class CommitVectorTests
{
    [Fact]
    public void CommitProof_YieldsTheFilesInTheVector()
    {
        var vector = Vectors.Load("commits");
        var proof = GitCommitProof.Parse(vector.Bytes("proof"))!;
        Assert.Equal(vector.Bytes("proof"), proof.ToBytes());
        Assert.Equal(vector.Hash("proof_hash"), Hash256.Compute(proof.ToBytes()));

        var manifest = Manifest.Parse(vector.Bytes("manifest")).Manifest!;
        var (chain, problem) = GitCommitProofVerifier.Verify(proof, vector.Text("revision"), manifest);

        Assert.Equal("", problem);
        Assert.Equal(
            vector.All("files").Select(file =>
                (file.Text("path"), file.Text("id"), file.GetProperty("by_sha256").GetBoolean())),
            chain!.Files.Select(file => (file.File.Path, file.Id, file.IsPointer)));
    }
}
