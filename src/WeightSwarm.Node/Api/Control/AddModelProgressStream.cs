using Grpc.Core;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Streams the progress and result of an <c>add</c> command to a control client.</summary>
internal static class AddModelProgressStream
{
    public delegate Task<AddModelResult> AddModelOperation(IProgress<FileHashProgress> progress, Action<string> phase);

    public static async Task RunAsync(
        IServerStreamWriter<AddEvent> client, SwarmHandle swarm, DownloadJobManager jobs, Clock clock,
        AddModelOperation work, CancellationToken cancellation)
    {
        var phase = "scanning";
        var stream = new ThrottledProgressStream<AddEvent>(client, clock.Time);
        var progress = new SynchronousHashProgress(p =>
            stream.Offer(new AddEvent { Progress = MapProgress(phase, p) }));
        var outcome = await work(progress, next => phase = next);
        var result = await AddModelReplyMapper.MapAsync(swarm, outcome, jobs.Fetching, clock.Now, cancellation);
        await stream.FinishAsync(new AddEvent { Result = result });
    }

    private static AddProgress MapProgress(string phase, FileHashProgress p) => new()
    {
        Phase = phase,
        File = p.File,
        BytesDone = (ulong)p.Bytes,
        BytesTotal = (ulong)p.TotalBytes,
    };
}
