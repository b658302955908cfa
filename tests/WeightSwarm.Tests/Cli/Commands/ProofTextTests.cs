using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>A proof is read by people who know neither git nor hashes.</summary>
public sealed class ProofTextTests
{
    private const string Others = "those with a SHA-256 are compared by every 'restore', and by 'restore --verify'";
    private const string Elsewhere = "one that you have from elsewhere, such as a paper, a model card that names it, "
        + "or an archived page of the model's history";

    private static readonly string _commit = new('a', 40);

    [Fact]
    public async Task Show_SaysWhatTheCommitBinds_AndWhatWasCompared()
    {
        var reply = new ShowReply { Model = Samples.Model(), Proof = Proof(compared: 2) };
        Assert.Equal(
            $"""
            The files of org/model are those of this commit. Checked offline, now.

            Commit:      {_commit}
            Title:       Upload
            Committed:   6 May 2024, by Hub <hub@example.org>
            Written:     at no known time, by nobody who is named
            Signature:   none
            Binds:       5 files, 3 GB: 2 by SHA-256, 3 by git's own hash
            Compared:    now, the bytes of 2 files, 90 B; not here whole: 1; {Others}

            Only the commit's id says whose model it is: compare it with {Elsewhere}.

            """,
            (await FakeDaemon.Run(reply, "show", "org/model", "--proof")).Out);
    }

    [Fact]
    public async Task Restore_SaysItInOneLine()
    {
        var result = new RestoreResult { Model = Samples.Model(), Folder = "/r", Proof = Proof(compared: 5) };
        var restored = await FakeDaemon.Run(new RestoreEvent { Result = result }, "restore", "org/model", "/r");
        Assert.EndsWith(
            $"\nThey are files of the commit {_commit}: checked offline.\n", restored.Out, StringComparison.Ordinal);

        result.Proof = new ProofInfo { Problem = "its proof is refused: 'a' is another file in the commit" };
        restored = await FakeDaemon.Run(new RestoreEvent { Result = result }, "restore", "org/model", "/r");
        Assert.EndsWith(
            "\nNot proven to be the original: its proof is refused: 'a' is another file in the commit.\n", restored.Out,
            StringComparison.Ordinal);
    }

    private static ProofInfo Proof(uint compared) => new()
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
