using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Export.Restore;

/// <summary>A restore from strangers locks its folder, replaces nothing and cleans up.</summary>
public sealed class CommitRestoreTargetTests : IDisposable
{
    private readonly NameQuery _query = new("org/model", new string('a', 40));
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Finish_AfterAnInterruptedRun_ReportsItsFilesAndLeavesNothingHidden()
    {
        using (var first = Open())
        {
            await KeepAsync(first);
            Assert.Equal(ErrorCode.Busy, Assert.Throws<CommandException>(() => Open()).Code);
            Assert.Equal(ErrorCode.Exists, (await Assert.ThrowsAsync<CommandException>(() => KeepAsync(first))).Code);
        }
        using var second = Open();

        Assert.Equal("config.json", Assert.Single(second.Finish(CreatePart("config.json"))));
        Assert.Single(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public void Discard_FolderOfAReleasedVersion_IsKeptOnlyWhileItsFileIsMissing()
    {
        var (own, other) = (Stage('1', _query.Commit), Stage('2', new string('b', 40)));
        var folders = new TorrentStagingFolders(_query, _folder);

        folders.Discard([], ["model.bin"]);
        Assert.True(Directory.Exists(own));
        folders.Discard([], []);

        Assert.Equal(other, Assert.Single(Directory.GetDirectories(_folder)));
    }

    [Fact]
    public void Finish_PartWithASubfolder_KeepsTheProofAndHandsItOver()
    {
        var folder = Path.Combine(_folder, "new");
        using var target = new CommitRestoreTarget(_query, folder, new LinuxVolumeInspector(), _ => { });
        var proof = Path.Combine(target.StagingFolder, "proof");
        File.WriteAllText(proof, "trees");

        Assert.Contains(Path.GetRelativePath(folder, proof), target.Finish(CreatePart("unet/config.json")));
    }

    [Fact]
    public void Finish_NarrowerSelection_KeepsTheProgressOfOtherFiles()
    {
        using var target = Open();
        var partial = Path.Combine(_folder, "partial");
        File.WriteAllBytes(partial, new byte[1 << 16]);
        StagedFiles.Adopt(target.StagingFolder, new("model.bin", 1 << 20, default, default), partial);

        target.Finish(CreatePart("config.json") with { MissingWanted = [] });

        Assert.True(Directory.Exists(target.StagingFolder));
    }

    private static CommitCoverage CreatePart(string path) =>
        new(0, ["model.bin"], false) { Paths = [path], MissingWanted = ["model.bin"] };

    private CommitRestoreTarget Open() => new(_query, _folder, new LinuxVolumeInspector(), _ => { });

    private static async Task KeepAsync(CommitRestoreTarget target)
    {
        await File.WriteAllTextAsync(Path.Combine(target.StagingFolder, "config.json"), "{}");
        await target.KeepAsync(new("config.json", 2, default, default), target.StagingFolder, default);
    }

    private string Stage(char digit, string torrent)
    {
        var staging = Path.Combine(_folder, $".weightswarm-{new string(digit, 16)}");
        var root = Directory.CreateDirectory(Path.Combine(staging, "files", torrent)).FullName;
        File.WriteAllText(Path.Combine(root, "model.bin"), "part");
        return staging;
    }
}
