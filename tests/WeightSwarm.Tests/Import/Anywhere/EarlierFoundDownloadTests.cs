using System.Text;
using System.Text.Json;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Anywhere.Jobs;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Downloads.Jobs;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A released version's <c>add --anywhere</c> continues with its data.</summary>
public sealed class EarlierFoundDownloadTests : IDisposable
{
    private readonly DirectoryInfo _donation = Directory.CreateTempSubdirectory();
    private readonly RemoteCommit _commit = new();

    [Fact]
    public void ReleasedJob_KeepsItsFolderItsHolderAndItsFiles()
    {
        var copy = _commit.CreateCopy(1, "a.bin", "b.bin", "README.md");
        var job = ReadReleasedJob(copy);
        var folder = job.GetDownloadFolder(_donation.FullName);
        var root = Directory.CreateDirectory(Path.Combine(folder.Files, job.Revision)).FullName;
        File.WriteAllText(Path.Combine(root, "a.bin"), "aaaa");
        File.WriteAllText(Path.Combine(root, "b.bin"), "bb..");
        var manifest = Convert.ToBase64String(_commit.Repository.BuildManifest().ToBytes().Span);
        File.WriteAllText(Path.Combine(folder.Path, "list.json"), $$"""
            {"Metainfo":"","Trackers":[],"Peers":[],"Catalogued":null,"Found":{"Repository":"org/m",
            "Holder":"45.1.1.1:6890","Manifest":"{{manifest}}","Proof":"{{Convert.ToBase64String(_commit.Proof)}}",
            "Attached":[],"Extent":{{(int)ModelFileSetCompleteness.Commit}},"Licence":"MIT"},"Priorities":"AQEB"}
            """);
        var (target, staging) = (Path.Combine(folder.Files, "commit"), Path.Combine(folder.Files, "staging"));

        var earlier = EarlierFoundDownload.Read(job, folder)!;
        earlier.MoveFiles(target, staging, CancellationToken.None);

        Assert.Equal($"{Hash256.Compute(Encoding.UTF8.GetBytes($"{job.Url} {job.Revision}"))}"[..40], job.FolderKey);
        Assert.Equal($"{_commit.Query}", $"{earlier.Search.ToQuery(job.Revision)}");
        Assert.Empty(earlier.Search.Files);
        Assert.Equal(SavedSource.From(copy).Key, earlier.Source.Key);
        Assert.Equal(("aaaa", "bb.."), (ReadOnlyFile(target), ReadOnlyFile(staging)));
    }

    [Fact]
    public void LaterCommand_WithAnotherHolder_ContinuesInTheSameFolder()
    {
        var released = ReadReleasedJob(_commit.CreateCopy(1, "a.bin"));
        var plan = AnywhereAddPlan.Create(_commit.Query, [_commit.CreateCopy(2, "b.bin")], []);

        var job = AnywhereAdder.CreateJob(_commit.Query, new AddOptions(), plan, released);

        var json = JsonSerializer.Serialize(DownloadJobFile.From(job), DownloadJobJsonContext.Default.DownloadJobFile);
        Assert.True(Parse(json).IsSame(released));
        Assert.Equal("org/m", Parse(json).Search?.Repository);
    }

    public void Dispose() => _donation.Delete(recursive: true);

    private static string ReadOnlyFile(string folder) =>
        File.ReadAllText(Assert.Single(Directory.GetFiles(folder, "*", SearchOption.AllDirectories)));

    private static FoundCommitJob ReadReleasedJob(FoundCopy copy) => Parse($$"""
        {"Number":1,"Model":"org/m","Revision":"{{copy.Commit.Revision}}",
        "Hub":"magnet:?xt=urn:btmh:1220{{copy.Commit.ModelId}}","Licence":"","Bytes":12,"Anywhere":true}
        """);

    private static FoundCommitJob Parse(string json) =>
        (FoundCommitJob)JsonSerializer.Deserialize(json, DownloadJobJsonContext.Default.DownloadJobFile)!.ToJob();
}
