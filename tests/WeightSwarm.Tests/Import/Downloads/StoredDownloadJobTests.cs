using System.Text.Json;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Downloads;

public sealed class StoredDownloadJobTests
{
    // The fields that every released version writes, with a placeholder for the source.
    private const string Released = """
        {"Number":3,"Model":"org/m","Revision":"v1","Hub":"SOURCE","Licence":"MIT","Copies":5,"Force":true,
        "Donation":"6f9619ff-8b86-d011-b42d-00cf4fc964ff","Bytes":1000,"StartedMs":17,"EndedMs":0,"Problem":"",
        "Code":"","Exit":0
        """;

    [Theory]
    [InlineData("https://hub.example", "org--m@v1")]
    [InlineData("magnet:?xt=urn:btih:0123", "org--m@0123")]
    public void JobOfAReleasedVersion_KeepsItsSourceFolderOptionsAndFormat(string source, string folder)
    {
        var fields = Released.Replace("SOURCE", source, StringComparison.Ordinal).ReplaceLineEndings("");
        using var job = DownloadJob.Restore(Parse(fields + "}"), TimeProvider.System);

        var options = job.Stored.GetOptions();
        Assert.Equal(
            ("org/m", "v1", "MIT", 5, true),
            (options.Name, options.Revision, options.Licence, options.Copies, options.Force));
        Assert.Equal(source, job.Stored.Url);
        Assert.Equal(folder, Path.GetFileName(job.Stored.GetDownloadFolder("/donation").Path));
        Assert.Equal(
            fields + ""","Proxy":null,"Lookup":null}""",
            JsonSerializer.Serialize(DownloadJobFile.From(job.Stored), DownloadJobJsonContext.Default.DownloadJobFile));
    }

    [Theory]
    [InlineData("https://hub.example", "", typeof(HubDownloadJob))]
    [InlineData("https://hub.example", ""","Lookup":{"Model":"o/m","Revision":"","Files":[]}""", typeof(HubLookupJob))]
    [InlineData("magnet:?xt=urn:btih:0123", "", typeof(ThirdPartyTorrentJob))]
    [InlineData("magnet:?xt=urn:btih:0123", ""","ModelId":"ab","Trigger":1""", typeof(CataloguedTorrentJob))]
    [InlineData("magnet:?xt=urn:btih:0123", ""","Anywhere":true""", typeof(FoundCommitJob))]
    public void EachKind_LoadsAsItsType_AndSurvivesSaving(string source, string fields, Type kind)
    {
        var job = Parse(Released.Replace("SOURCE", source, StringComparison.Ordinal) + fields + "}");

        Assert.IsType(kind, job);
        Assert.Equal(job, DownloadJobFile.From(job).ToJob());
    }

    [Fact]
    public void LookupWithoutExclusions_ResumesWithTheRevisionAsTyped()
    {
        var options = Parse(Released + ""","Lookup":{"Model":"org/m@v1","Revision":"","Files":[]}}""").GetOptions();

        Assert.Empty(options.Revision);
        Assert.Empty(options.Exclude);
    }

    [Fact]
    public void EndedJob_CannotRunOrSucceedAgain()
    {
        var running = Parse(Released + "}");
        var succeeded = running with { EndedMs = 18 };
        using var job = DownloadJob.Restore(running, TimeProvider.System);

        job.Update(succeeded);
        Assert.Equal(JobState.Done, job.ReadState().State);
        Assert.Throws<InvalidOperationException>(() => job.Update(running));

        job.Update(succeeded.WithError(new CommandException(ErrorCode.Disk, "the result cannot be saved")));
        Assert.Equal(JobState.Failed, job.ReadState().State);
        Assert.Throws<InvalidOperationException>(() => job.Update(succeeded));
    }

    private static StoredDownloadJob Parse(string json) =>
        JsonSerializer.Deserialize(json, DownloadJobJsonContext.Default.DownloadJobFile)!.ToJob();
}
