using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>add</c> for local files, <c>ls</c> and <c>show</c>.</summary>
internal sealed class ModelCommandHandler(
    SwarmHandle swarm, Clock clock, ModelAdder adder, ModelMetadataProvider contents, IStoredModelSource held,
    ScrubProgressTracker scrub, TorrentLinkBuilder links, DownloadJobManager jobs, CommitProofProvider proofs,
    NodeStore store, ReplicaTable table, ModelFileLookup lookup)
{
    public Task AddAsync(
        AddRequest request, UnixUser caller, IServerStreamWriter<AddEvent> responseStream,
        CancellationToken cancellation)
    {
        var addRequest = ToAddModelRequest(request, caller);
        return AddModelProgressStream.RunAsync(
            responseStream, swarm, jobs, clock,
            (progress, phase) => adder.AddAsync(addRequest, progress, phase, cancellation), cancellation);
    }

    public async Task<PreviewReply> PreviewAsync(AddRequest request, UnixUser caller, CancellationToken cancellation)
    {
        var previews = await adder.PreviewAsync(ToAddModelRequest(request, caller), cancellation);
        var reply = await swarm.QueryAsync(
            core => AddModelPreviewMapper.Map(
                previews,
                new ModelDependencyMapper(
                    core!, jobs.Fetching, clock.Now, previews.Select(preview => preview.Related))),
            cancellation);
        reply.PrivateNetwork = swarm.IsPrivate;
        return reply;
    }

    private static AddModelRequest ToAddModelRequest(AddRequest request, UnixUser caller)
    {
        if (!Path.IsPathRooted(request.Path))
            throw CommandException.Usage("bad-path", $"{request.Path} is not an absolute path");
        if (ServiceSandbox.Detect().ExplainNotReadable(request.Path) is { } reason)
            throw CommandException.NotReadable(reason);
        return new AddModelRequest(
            request.Path, request.Name, request.Licence, request.Revision, (int)request.Copies, request.Force,
            request.Origin)
        {
            Include = request.Include,
            Exclude = request.Exclude,
            Caller = caller,
            IsNameUnconfirmed = request.NameUnconfirmed,
        };
    }

    public async Task<ListReply> ListAsync(CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var unlisted = await ModelReplyMapper.DescribeUnlistedAsync(swarm, snapshot, store, table, cancellation);
        if (snapshot is null && unlisted.Count == 0) throw SwarmHandle.NoNetwork();
        var reply = new ListReply();
        reply.Models.AddRange(
            (snapshot?.View?.Models ?? []).Select(m => ModelReplyMapper.MapCatalogued(snapshot!, m.Entry))
            .Concat(unlisted).OrderBy(m => m.Name, StringComparer.Ordinal));
        return reply;
    }

    public async Task<ShowReply> ShowAsync(ShowRequest request, CancellationToken cancellation)
    {
        var (entry, _) = await lookup.FindAsync(request.Model, [], cancellation);
        var (model, holders, report) = await swarm.QueryAsync(
            core => (
                ModelReplyMapper.Describe(core, entry, table),
                ModelSourceFinder.GetHolders(core?.Snapshot, entry.ModelId),
                ModelReportSnapshot.FromCore(core, entry.ModelId, clock.Now)),
            cancellation);
        var reply = new ShowReply { Model = model };
        if (report?.View.Find(entry.ModelId) is { } catalogued) AddNetworkState(reply, report, catalogued);
        var (content, problem) = await contents.GetAsync(entry, holders, cancellation);
        reply.Read = ScrubStatusMapper.Map(held, scrub, entry.ModelId);
        reply.ProofKept = entry.ProofHash is not null;
        reply.Facts = ModelMetadataReplyMapper.Map(entry, content?.Manifest.Files.Select(f => f.Path) ?? []);
        if (content is null)
            return request.WithMetainfo || request.WithProof
                ? throw new CommandException(CommandExitCode.Incomplete, "no-metainfo", problem)
                : reply;
        reply.Files.AddRange(content.Manifest.Files.Select(ModelReplyMapper.Map));
        var hints = await links.GetHintsAsync(content, cancellation);
        reply.Magnet = TorrentLinkBuilder.BuildMagnetLink(content, hints, request.Version1);
        if (request.WithMetainfo) reply.Metainfo = ByteString.CopyFrom(request.Version1
            ? content.Metainfo.ToVersion1Bytes(hints) : content.Metainfo.ToEngineBytes(hints));
        if (request.WithProof)
        {
            var pathOf = LocalModelFileLocator.CreatePathResolver(held, entry.ModelId);
            var found = await proofs.VerifyAsync(content, holders, pathOf, isHashed: false, cancellation);
            reply.Proof = CommitProofMapper.Map(entry, found, request.WithObjects ? pathOf : null);
        }
        return reply;
    }

    private void AddNetworkState(ShowReply reply, ModelReportSnapshot report, ModelReplicationSnapshot model)
    {
        reply.Holders.AddRange(ModelReplyMapper.MapHolders(report.View, model, clock.Now));
        AuditReplyMapper.AddTo(reply, report.Audits, model);
        var related = model.Entry.WeightMetadata?.Related;
        reply.Needed.AddRange(
            new ModelDependencyMapper(report.View, report.Proposals, jobs.Fetching, clock.Now, related).Map(related));
    }
}
