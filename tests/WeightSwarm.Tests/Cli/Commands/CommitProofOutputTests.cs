using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Commit proofs are explained for readers who know neither git nor hashes.</summary>
public sealed class CommitProofOutputTests
{
    private const string OtherFiles = "'restore' and 'restore --verify' check the files that have a SHA-256";
    private const string IndependentSource =
        "an independent source, such as a paper, a model card that cites it, or an " +
        "archived page of the model's history";

    private static readonly string _commit = new('a', 40);

    [Fact]
    public async Task Show_PrintsCoveredAndComparedFiles()
    {
        var reply = new ShowReply { Model = Samples.Model(), Proof = CreateProof(compared: 2) };
        Assert.Equal(
            $"""
            The file list of org/model matches the Git commit below. The contents of 3 files were not checked.

            Commit:      {_commit}
            Title:       Upload
            Committed:   6 May 2024, by Hub <hub@example.org>
            Authored:    date unknown, by an unnamed author
            Signature:   none
            Covers:      5 files, 3 GB: 2 identified by SHA-256, 3 by git's own hash
            Compared:    the contents of 2 files, 90 B; skipped 1 file not fully stored on this node; {OtherFiles}

            Only the commit id establishes where this model came from: compare it with {IndependentSource}.

            """,
            (await FakeDaemon.Run(reply, "show", "org/model", "--proof")).Out);
    }

    [Fact]
    public async Task Restore_SummarisesTheProofInOneLine()
    {
        var result = new RestoreResult { Model = Samples.Model(), Folder = "/r", Proof = CreateProof(compared: 5) };
        var restored = await FakeDaemon.Run(new RestoreEvent { Result = result }, "restore", "org/model", "/r");
        Assert.EndsWith(
            $"\nThey match commit {_commit} (verified offline).\n", restored.Out, StringComparison.Ordinal);

        result.Proof = new ProofInfo { Problem = "its proof is refused: 'a' is another file in the commit" };
        restored = await FakeDaemon.Run(new RestoreEvent { Result = result }, "restore", "org/model", "/r");
        Assert.EndsWith(
            "\nThe files are not proven to match the original commit: its proof is refused: 'a' is another file in " +
            "the commit.\n", restored.Out,
            StringComparison.Ordinal);
    }

    private static ProofInfo CreateProof(uint compared) => new()
    {
        Commit = _commit,
        Title = "Upload",
        Committer = "Hub <hub@example.org>",
        CommittedMs = 1714979289010,
        Files = 5,
        Bytes = 3_000_000_000,
        FilesBySha256 = 2,
        FilesCompared = compared,
        BytesCompared = 90,
    };
}
