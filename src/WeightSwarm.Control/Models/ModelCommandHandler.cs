using Google.Protobuf;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Control.Storage;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Models;

/// <summary>Handles <c>ls</c>, and describes a model for <c>show</c> and the dashboard.</summary>
public sealed class ModelCommandHandler(
    ModelLookup lookup, ModelFileLookup files, ModelReportReader reports, ScrubStatusMapper scrubs,
    LinkSourceFinder sources, CommitProofMapper proofs) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("List", lookup.ListAsync)];

    /// <summary>Describes a catalogued or local model.</summary>
    public async Task<ShowReply> ShowAsync(ShowRequest request, CancellationToken cancellation) =>
        await ShowAsync(request, (await files.FindAsync(request.Model, [], cancellation)).Entry, cancellation);

    internal async Task<ShowReply> ShowAsync(ShowRequest request, CatalogueEntry entry, CancellationToken cancellation)
    {
        var reply = new ShowReply { Model = await lookup.DescribeAsync(entry, cancellation) };
        var report = await reports.ReadAsync(entry.ModelId, cancellation);
        if (report?.View.Find(entry.ModelId) is { } catalogued) AddNetworkState(reply, report, catalogued);
        var (content, problem) = await files.GetMetadataAsync(entry, cancellation);
        reply.Read = scrubs.Map(entry.ModelId);
        reply.ProofKept = entry.ProofHash is not null;
        reply.Facts = ModelMetadataReplyMapper.Map(entry, content?.Manifest.Files.Select(f => f.Path) ?? []);
        if (content is null)
            return request.WithMetainfo || request.WithProof
                ? throw new CommandException(CommandExitCode.Incomplete, ErrorCode.NoMetainfo, problem)
                : reply;
        reply.Files.AddRange(content.Manifest.Files.Select(ModelReplyMapper.Map));
        var links = new ModelLinks(content.Entry, content, await sources.FindAsync(content.Entry, cancellation));
        reply.Magnet = links.BuildMagnet(request.Version1);
        if (request.WithMetainfo) reply.Metainfo = ByteString.CopyFrom(links.BuildTorrent(request.Version1));
        if (request.WithProof) reply.Proof = await proofs.VerifyAsync(content, request.WithObjects, cancellation);
        return reply;
    }

    private void AddNetworkState(ShowReply reply, ModelReportSnapshot report, ModelView model)
    {
        reply.Holders.AddRange(ModelReplyMapper.MapHolders(report.View, model, report.Reach.Now));
        AuditReplyMapper.AddTo(reply, report.Audits, model);
        reply.Needed.AddRange(reports.FindDependencies(report, model).Map(model.Entry.WeightMetadata?.Related));
    }
}
