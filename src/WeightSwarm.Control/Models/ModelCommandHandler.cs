using Google.Protobuf;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Control.Storage;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Models;

/// <summary>Handles <c>ls</c>, and describes a model for <c>show</c> and the dashboard.</summary>
public sealed class ModelCommandHandler(
    ModelLookup lookup, ModelFileLookup files, ModelReportReader reports, ScrubStatusMapper scrubs,
    LinkSourceFinder sources, CommitProofMapper proofs, ChosenHubs hubs, FindabilityReporter findability)
    : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("List", lookup.ListAsync)];

    /// <summary>Describes a catalogued or local model.</summary>
    public async Task<ShowReply> ShowAsync(ShowRequest request, CancellationToken cancellation)
    {
        var name = await lookup.FindAsync(request.Model, cancellation);
        var reply = await ShowAsync(request, name.RequireCommit(), name.NamedCommits, cancellation);
        ModelReplyMapper.AddOthers(reply.Model, name);
        reply.Notes.Add(ModelWarnings.ListOthers(name.Others));
        return reply;
    }

    /// <summary>Describes a commit. If any are <paramref name="named"/>, warns about the copies of those.</summary>
    internal async Task<ShowReply> ShowAsync(
        ShowRequest request, ModelCommit commit, ImmutableArray<ModelCommit> named, CancellationToken cancellation)
    {
        var reply = new ShowReply { Model = await lookup.DescribeAsync(commit, cancellation) };
        var report = await reports.ReadAsync(commit.ModelId, cancellation);
        if (report?.View.Find(commit.ModelId) is { } catalogued)
            AddNetworkState(reply, report, catalogued, commit, named);
        var (content, problem) = await files.GetMetadataAsync(commit, cancellation);
        reply.Commits.AddRange(MapCommits(commit.Entry, report?.View, reply.Model.AddedMs));
        var isOpen = reply.Model.GetState() == ModelState.Proposed && reply.Model.Refusal.Length == 0;
        var isProposed = request.Proposal || isOpen;
        reply.Findable = await findability.DescribeAsync(commit, isProposed, isSeeded: false, cancellation);
        reply.Read = scrubs.Map(commit.ModelId);
        reply.ProofKept = commit.ProofHash is not null;
        reply.Facts = ModelMetadataReplyMapper.Map(commit, content?.CommitManifest.Files.Select(f => f.Path) ?? []);
        if (content is null)
            return request.WithMetainfo || request.WithProof
                ? throw new CommandException(ErrorCode.NoMetainfo, problem)
                : reply;
        reply.Files.AddRange(content.CommitManifest.Files.Select(ModelReplyMapper.Map));
        var torrent = content.ForFirstCommit();
        var links = new ModelLinks(torrent.Entry, torrent, await sources.FindAsync(torrent.Entry, cancellation));
        reply.Magnet = links.BuildMagnet(request.Version1);
        if (request.WithMetainfo) reply.Metainfo = ByteString.CopyFrom(links.BuildTorrent(request.Version1));
        if (request.WithProof) reply.Proof = await proofs.VerifyAsync(content, request.WithObjects, cancellation);
        return reply;
    }

    private static IEnumerable<CommitInfo> MapCommits(CatalogueEntry entry, SwarmView? view, ulong addedMs)
    {
        if (entry.Attachments.IsEmpty) return [];
        var names = entry.ListCommits().Select(commit => commit.Model).ToHashSet();
        var refs = MainHistory.ListRefs((view?.Models ?? []).Select(model => model.Entry).Append(entry)
            .Where(other => other.HasAnyName(names)));
        return entry.ListCommits().OrderBy(commit => !commit.IsHistory).Select(commit => new CommitInfo
        {
            Name = commit.Model,
            Revision = commit.Revision,
            AddedMs = (ulong?)commit.Attachment?.AddedMs ?? addedMs,
            Refs = { commit.Aliases.Refs.Select(one => one.Name).Intersect(refs[commit.ExactName]) },
        });
    }

    private void AddNetworkState(
        ShowReply reply, ModelReportSnapshot report, ModelView model, ModelCommit commit,
        ImmutableArray<ModelCommit> named)
    {
        reply.Holders.AddRange(ModelReplyMapper.MapHolders(report.View, model, report.Reach.Now));
        if (named.IsEmpty || ModelLookup.IsCatalogued(commit, report.View))
            reply.Notes.AddRange(CommitMessages.Explain(report.Reach, model, named).Select(note => $"warning: {note}"));
        else
            reply.Notes.Add($"warning: the commit {commit.ShortName} is not in the catalogue; only its weights are");
        AuditReplyMapper.AddTo(reply, report.Audits, model);
        reply.Needed.AddRange(reports.FindDependencies(report).Map(commit.Related).WithHub(hubs, commit.Model));
    }
}
