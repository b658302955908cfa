using Microsoft.Data.Sqlite;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>An `add` that was killed resumes where it stopped.</summary>
public sealed class AddResumeTests
{
    [Fact]
    public async Task Add_AfterKill_DoesNotReadFinishedFilesAgain()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, slice: "1GiB");
        var folder = swarm.At("model");
        ModelFolder.Write(folder, "a.bin", 257 * ModelFolder.MiB, seed: 1);
        // The first `add` is killed while it hashes this sparse file. The second would be slow unless the file shrank.
        using (var sparse = File.Create(Path.Combine(folder, "b.bin"))) sparse.SetLength(16L << 30);
        var adding = swarm[0].RunAsync("add", folder, "--name", "org/model", "--licence", "MIT");
        await swarm.CatchAsync(
            () => Task.FromResult(CountHashedFiles(swarm[0].State) == 1), "one hashed file in the database");
        await swarm[0].KillAsync();
        Assert.NotEqual(0, (await adding).ExitCode);

        ModelFolder.Write(folder, "b.bin", ModelFolder.MiB, seed: 2);
        await swarm[0].RestartAsync();
        var added = await swarm.AddAsync(0, folder, "org/model");
        var notes = added.GetProperty("notes").EnumerateArray().Select(note => note.GetString());
        Assert.Contains(notes, note => note!.Contains("did not need to be read again", StringComparison.Ordinal));
        Assert.Equal(0, CountHashedFiles(swarm[0].State));
    }

    private static long CountHashedFiles(string state)
    {
        using var database = new SqliteConnection($"Data Source={state}/weightswarm.db;Mode=ReadOnly;Pooling=False");
        database.Open();
        using var count = new SqliteCommand("select count(*) from ingest", database);
        return (long)count.ExecuteScalar()!;
    }
}
