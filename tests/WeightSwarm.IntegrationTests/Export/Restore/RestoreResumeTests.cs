using Grpc.Core;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.Export.Restore;

/// <summary>Interrupted restores resume.</summary>
public sealed class RestoreResumeTests(ITestOutputHelper output)
{
    private const string Model = "org/model";
    private const int Shard = 8 * ModelFolder.MiB, Shards = 3;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Restore_AfterSigkillOfTheDaemon_FetchesOnlyWhatIsNotRecorded()
    {
        await using var swarm = await StartAsync("2MB");
        var target = swarm.At("restored");
        using var first = await RestoreCall.StartAsync(swarm[1], Model, target);
        await WaitForBytesAsync(first, 11_000_000);
        var done = first.Fetched;
        await swarm[1].KillAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => first.Completion);
        Assert.StartsWith(
            ".weightswarm-", Path.GetFileName(Assert.Single(Directory.GetFileSystemEntries(target))),
            StringComparison.Ordinal);

        await swarm[1].RestartAsync();
        await swarm[1].AskAsync("limits", "clear");
        using var second = await RestoreCall.StartAsync(swarm[1], Model, target);
        var result = await Eventually.Ends(second.Completion, _timeout, () => swarm[1].LogTail);
        var refetched = (long)result.BytesFetched - ((long)result.Bytes - done);
        output.WriteLine($"killed at {done} of {result.Bytes}; then fetched {result.BytesFetched}: {refetched} again");
        Assert.True(refetched < done, $"{refetched} of {done} bytes were fetched again: nothing was kept");
        ModelFolder.AssertSame(swarm.At("model"), target);
    }

    [Fact]
    public async Task Restore_Cancelled_StopsImmediatelyAndCanResume()
    {
        await using var swarm = await StartAsync("2MB");
        var target = swarm.At("restored");
        using var first = await RestoreCall.StartAsync(swarm[1], Model, target);
        await WaitForBytesAsync(first, 5_000_000);
        (await swarm[1].RunAsync("restore", Model, target)).Failed(5, "busy", target);
        var done = first.Fetched;
        await first.CancelAsync();
        await Assert.ThrowsAsync<RpcException>(() => first.Completion);
        await swarm[1].AskAsync("limits", "clear");

        RestoreResult? result = null;
        await swarm.UntilAsync(async () =>
        {
            using var second = await RestoreCall.StartAsync(swarm[1], Model, target);
            try
            {
                result = await second.Completion;
                return true;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition)
            {
                // The daemon is still cleaning up the first restore.
                return false;
            }
        }, "the second restore");
        var refetched = (long)result!.BytesFetched - ((long)result.Bytes - done);
        output.WriteLine($"cancelled at {done}; the second run fetched {result.BytesFetched}: {refetched} again");
        // Only pieces that were in progress are fetched again.
        Assert.True(refetched < 4 * ModelFolder.MiB, $"{refetched} of {done} bytes were fetched again");
        ModelFolder.AssertSame(swarm.At("model"), target);
    }

    [Fact]
    public async Task Restore_VolumeFillsUp_ExitsWith8AndResumesWhenSpaceIsFreed()
    {
        await using var swarm = await StartAsync("2MB");
        using var volume = new TmpfsVolume(40 * ModelFolder.MiB);
        using var first = await RestoreCall.StartAsync(swarm[1], Model, volume.At("out"));
        await WaitForBytesAsync(first, 1_000_000);
        var filler = Fill(volume);
        var failed = await Assert.ThrowsAsync<RpcException>(() => first.Completion);
        output.WriteLine(failed.Status.Detail);
        Assert.Equal(("8", "no-space"), (
            failed.Trailers.GetValue("weightswarm-exit"), failed.Trailers.GetValue("weightswarm-code")));
        File.Delete(filler);
        await swarm[1].AskAsync("limits", "clear");
        await swarm[1].AskAsync("restore", Model, volume.At("out"));
        ModelFolder.AssertSame(swarm.At("model"), volume.At("out"));
    }

    private static async Task<Swarm> StartAsync(string down)
    {
        var swarm = await Swarm.StartAsync(nodes: 2);
        ModelFolder.Create(swarm.At("model"), seed: 5, Shards, Shard);
        await swarm.AddAsync(0, swarm.At("model"), Model);
        await swarm.UntilAsync(async () => (await swarm[1].RunAsync("show", Model)).ExitCode == 0, "the entry");
        await swarm[1].AskAsync("limits", "set", "--down", down);
        return swarm;
    }

    private static Task WaitForBytesAsync(RestoreCall call, long bytes) => Eventually.True(
        () => call.Fetched >= bytes || call.Completion.IsCompleted, _timeout, () => $"{call.Fetched} bytes arrived");

    private static string Fill(TmpfsVolume volume)
    {
        var path = volume.At("filler");
        using var file = File.Create(path);
        try
        {
            while (true) file.Write(new byte[ModelFolder.MiB]);
        }
        catch (IOException)
        {
            return path;
        }
    }
}
