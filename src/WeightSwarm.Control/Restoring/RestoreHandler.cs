using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Restoring;

/// <summary>Handles <c>restore</c>, including <c>--verify</c> and <c>--drill</c>.</summary>
internal sealed class RestoreHandler(
    ModelLookup lookup, ModelFileLookup files, ModelRestorer restorer, TestRestoreService testRestores,
    RestorePieceFetcher local, MonthlyTrafficCounter traffic, SwarmHandle swarm, Clock clock) : IControlHandler
{
    private static readonly TimeSpan _pausePoll = TimeSpan.FromSeconds(2);

    public IEnumerable<Rpc> Rpcs => [new("Restore", RestoreAsync), new("Transfer", TransferAsync)];

    public async Task RestoreAsync(
        RestoreRequest request, IServerStreamWriter<RestoreEvent> responseStream, CancellationToken cancellation)
    {
        var started = clock.Now;
        CheckRestore(request);
        if (!request.Verify && traffic.GetUsage().IsCapReached)
            await responseStream.WriteAsync(
                new RestoreEvent { Progress = new V1.RestoreProgress { Phase = RestorePhase.OverCap.ToName() } },
                cancellation);
        var stream = new ThrottledProgressStream<RestoreEvent>(responseStream, clock.Time);
        void Report(Export.Restore.RestoreProgress p) => stream.Offer(new RestoreEvent { Progress = MapProgress(p) });
        List<string> warnings = [];
        // A drill must not fall back on an older commit.
        var choice = request.Drill ? null : new RestoreChoice(warnings.Add);
        var (name, proposal) = request is { Drill: true, Model: "" } ? (new ResolvedName(""), null)
            : await WaitForHolderAsync(
                () => files.FindOrProposedAsync(request.Model, request.Files, choice, cancellation),
                () => responseStream.WriteAsync(
                    new RestoreEvent { Progress = new() { Phase = RestorePhase.HolderPaused.ToName() } }, cancellation),
                cancellation);
        var commit = name.Commit
            ?? TestRestoreService.PickRandom(await lookup.ListCataloguedAsync(cancellation));
        RestoreResult result;
        if (request.Drill) result = await DrillAsync(commit, Report, warnings, cancellation);
        else
        {
            var job = new RestoreJob(commit, Path.GetFullPath(request.Folder), name.Files)
            {
                OnlyVerifies = request.Verify,
                ProofPolicy = new(request.Model),
            };
            var outcome = await restorer.RestoreAsync(job, Report, cancellation);
            result = RestoreReplyMapper.Map(job.Folder, outcome, inspects: proposal is not null);
        }
        result.Milliseconds = (ulong)clock.Now.Since(started);
        result.Model = await lookup.DescribeAsync(commit, cancellation);
        result.Model.Warnings.Add(warnings);
        if (request.Drill) ModelReplyMapper.AddOthers(result.Model, name);
        else ModelReplyMapper.AddOthersToRestore(result.Model, name, isArchive: false);
        if (proposal is not null) result.Model.State = ModelState.Proposed.ToName();
        await stream.FinishAsync(new RestoreEvent { Result = result });
    }

    /// <summary>
    /// Streams a model's metadata and pieces to the CLI (<c>StreamingRestoreClient</c>), which writes the
    /// restored files.
    /// </summary>
    public async Task TransferAsync(
        IAsyncStreamReader<TransferRequest> requests, IServerStreamWriter<TransferEvent> responseStream,
        CancellationToken cancellation)
    {
        if (!await requests.MoveNext(cancellation)) return;
        var (first, warnings) = (requests.Current, new List<string>());
        CheckGlobs(first.Files);
        var (name, proposal) = await WaitForHolderAsync(
            () => files.FindOrProposedAsync(first.Model, first.Files, new(warnings.Add), cancellation),
            () => responseStream.WriteAsync(new TransferEvent { HolderPaused = true }, cancellation), cancellation);
        var (commit, entry) = (name.Commit!, name.Commit!.Entry);
        var (content, proof) = await restorer.DescribeAsync(entry, cancellation);
        var model = await lookup.DescribeAsync(commit, cancellation);
        model.Warnings.Add(warnings);
        ModelReplyMapper.AddOthersToRestore(model, name, first.IsArchive);
        if (proposal is not null) model.State = ModelState.Proposed.ToName();
        await responseStream.WriteAsync(new TransferEvent
        {
            Offer = new TransferOffer
            {
                Model = model,
                Entry = RecordBodyCodec.MapEntry(entry).ToByteString(),
                Manifest = UnsafeByteOperations.UnsafeWrap(content.Manifest.ToBytes()),
                Metainfo = UnsafeByteOperations.UnsafeWrap(content.Metainfo.ToEngineBytes()),
                Files = { name.Files.Select(glob => glob.Pattern) },
                Proof = UnsafeByteOperations.UnsafeWrap(proof?.Proof?.Proof.ToBytes() ?? []),
                ProofProblem = proof?.Problem ?? "",
                ProofRejected = proof?.IsRejected ?? false,
                Catalogued = model.GetState() == ModelState.Active || proposal is not null,
                Attachment = commit.Attachment is { } attached ? (uint)entry.Attachments.IndexOf(attached) + 1 : 0,
                OverCap = traffic.GetUsage().IsCapReached,
                Extents = { local.ListExtents(entry.ModelId).Select(MapExtent) },
            },
        }, cancellation);
        // The command may hash files for hours between requests, which must not delay the daemon's shutdown.
        while (await restorer.RunUntilStoppedAsync(entry.FirstCommit, token => requests.MoveNext(token), cancellation))
        {
            var sender = new PieceSender(responseStream, requests.Current.StagingFolder);
            if (Hash256.TryRead(requests.Current.Content.Span, out var hash))
            {
                var bytes = await restorer.ReadAttachedAsync(
                    entry, new(hash, CommitAttachment.MaxFileBytes), cancellation);
                await sender.WriteAsync(new(0, bytes), cancellation);
                await responseStream.WriteAsync(new TransferEvent { Done = new TransferDone() }, cancellation);
                continue;
            }
            var bits = requests.Current.Pieces.ToByteArray();
            if (bits.Length != (entry.Pieces + 7) / 8)
                throw new CommandException(
                    ErrorCode.BadPieces,
                    $"{entry.Model} has {entry.Pieces} pieces, but the request's piece bitmap has {bits.Length} bytes");
            var wanted = Enumerable.Range(0, entry.Pieces).Where(new BitArray(bits).Get);
            var fetched = await restorer.SendAsync(content, [.. wanted], sender, cancellation);
            await responseStream.WriteAsync(
                new TransferEvent { Done = new TransferDone { BytesFetched = (ulong)fetched } }, cancellation);
        }
    }

    /// <summary>Waits for the paused holder of a commit's files for as long as a restore waits for weights.</summary>
    private async Task<T> WaitForHolderAsync<T>(Func<Task<T>> find, Func<Task> report, CancellationToken cancellation)
    {
        var started = clock.Now;
        while (true)
        {
            try
            {
                return await find();
            }
            catch (TransferPausedException) when (clock.Now.Since(started) < swarm.Timings.RestoreTimeoutMs)
            {
                await report();
            }
            await Task.Delay(_pausePoll, clock.Time, cancellation);
        }
    }

    private static void CheckRestore(RestoreRequest request)
    {
        if (request.Drill && (request.Verify || request.Files.Count > 0))
            throw new CommandException(
                ErrorCode.BadDrill,
                "--drill restores a complete model, so it cannot be combined with --verify or --files");
        if (request.Drill) return;
        if (!Path.IsPathRooted(request.Folder))
            throw new CommandException(ErrorCode.BadPath, $"{request.Folder} is not an absolute path");
        CheckSandbox(request.Folder, request.Verify);
        CheckGlobs(request.Files);
    }

    private static void CheckGlobs(RepeatedField<string> globs)
    {
        if (globs.Count > FilePatterns.MaxCount)
            throw new CommandException(
                ErrorCode.TooManyGlobs, $"--files is given {globs.Count} times; the limit is {FilePatterns.MaxCount}");
        _ = FilePatterns.Parse(globs);
    }

    private static void CheckSandbox(string folder, bool isReadOnly)
    {
        var sandbox = ServiceSandbox.Detect();
        if (!isReadOnly && sandbox.ExplainNotWritable(folder) is { } notWritable)
            throw new CommandException(ErrorCode.NotWritable, notWritable);
        if (isReadOnly && sandbox.ExplainNotReadable(folder) is { } notReadable)
            throw new CommandException(ErrorCode.Unreadable, notReadable);
    }

    private async Task<RestoreResult> DrillAsync(
        ModelCommit commit, Action<Export.Restore.RestoreProgress> report, List<string> warnings,
        CancellationToken cancellation)
    {
        var record = await testRestores.RunAsync(commit, report, cancellation);
        if (record.ProofProblem.Length > 0) warnings.Add(record.ProofProblem);
        return new() { Files = (uint)commit.Files, Bytes = (ulong)record.Bytes, Drill = MapTestRestore(record) };
    }

    internal static DrillInfo MapTestRestore(TestRestoreResult record) => new()
    {
        AtMs = (ulong)record.AtMs,
        Milliseconds = (ulong)record.TookMs,
        Bytes = (ulong)record.Bytes,
        Ok = record.Ok,
        Outcome = record.Outcome,
    };

    private static TransferExtent MapExtent(StoredExtent extent) => new()
    {
        FirstPiece = (uint)extent.FirstPiece,
        Pieces = (uint)extent.Pieces,
        Path = extent.Path,
        Offset = (ulong)extent.Offset,
        Donated = extent.IsDonated,
    };

    private static V1.RestoreProgress MapProgress(Export.Restore.RestoreProgress p) => new()
    {
        Phase = p.Phase.ToName(),
        BytesDone = (ulong)p.Bytes,
        BytesTotal = (ulong)p.TotalBytes,
        Sources = (uint)p.Sources,
        BytesPerSecond = (ulong)p.BytesPerSecond,
        File = p.File,
    };
}
