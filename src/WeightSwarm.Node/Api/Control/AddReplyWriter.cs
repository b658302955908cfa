using Grpc.Core;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Reports the preview, progress and result of <c>add</c> and <c>adopt</c> to a control client.</summary>
internal sealed class AddReplyWriter(SwarmHandle swarm, DownloadJobManager jobs, Clock clock)
{
    /// <summary>Adds local files, and streams the progress and the result.</summary>
    public async Task RunAsync(
        IServerStreamWriter<AddEvent> client,
        Func<IProgress<FileHashProgress>, Action<string>, Task<AddModelResult>> add, CancellationToken cancellation)
    {
        var phase = "scanning";
        var stream = new ThrottledProgressStream<AddEvent>(client, clock.Time);
        var result = await add(new SynchronousHashProgress(Report), next => phase = next);
        await stream.FinishAsync(new AddEvent { Result = await MapAsync(result, cancellation) });

        void Report(FileHashProgress hashed) => stream.Offer(new AddEvent
        {
            Progress = new AddProgress
            {
                Phase = phase,
                File = hashed.File,
                BytesDone = (ulong)hashed.Bytes,
                BytesTotal = (ulong)hashed.TotalBytes,
            },
        });
    }

    /// <summary>Completes previews with the state of the models that each depends on.</summary>
    public async Task<PreviewReply> MapAsync(
        IReadOnlyList<(PreviewInfo Info, RelatedModels? Related)> previews, CancellationToken cancellation)
    {
        var dependencies = await swarm.QueryNetworkAsync(
            core => new ModelDependencyMapper(core, jobs.Fetching, clock.Now, previews.Select(one => one.Related)),
            cancellation);
        foreach (var (info, related) in previews) info.Needed.AddRange(dependencies.Map(related));
        return new PreviewReply { Models = { previews.Select(one => one.Info) }, PrivateNetwork = swarm.IsPrivate };
    }

    public Task<AddResult> MapAsync(AddModelResult result, CancellationToken cancellation) =>
        AddModelReplyMapper.MapAsync(swarm, result, jobs.Fetching, clock.Now, cancellation);
}
