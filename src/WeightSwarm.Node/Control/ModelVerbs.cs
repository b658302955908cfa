using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Views;
using WeightSwarm.Node.Adding;
using WeightSwarm.Node.Commits;
using WeightSwarm.Node.Gossip;
using WeightSwarm.Node.Jobs;
using WeightSwarm.Node.Linux;
using WeightSwarm.Node.Models;
using WeightSwarm.Node.Runtime;
using WeightSwarm.Node.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Control;

/// <summary>add, ls and show.</summary>
internal sealed class ModelVerbs(
    SwarmInbox inbox, Clock clock, ModelAdder adder, ModelContents contents, IHeldModels held, ScrubProgress scrub,
    ClientLinks links, HubJobs jobs, CommitProofs proofs)
{
    public Task AddAsync(
        AddRequest request, IServerStreamWriter<AddEvent> responseStream, CancellationToken cancellation)
    {
        var order = OrderOf(request);
        return AddStream.RunAsync(
            responseStream, inbox, jobs, clock,
            (progress, phase) => adder.AddAsync(order, progress, phase, cancellation), cancellation);
    }

    public async Task<PreviewReply> PreviewAsync(AddRequest request, CancellationToken cancellation)
    {
        var previews = await adder.PreviewAsync(OrderOf(request), cancellation);
        return await inbox.AskAsync(
            core => PreviewReplies.Of(
                previews,
                new NeededReplies(core!, jobs.Fetching, clock.Now, previews.Select(preview => preview.Related))),
            cancellation);
    }

    private static AddOrder OrderOf(AddRequest request)
    {
        if (!Path.IsPathRooted(request.Path))
            throw ControlException.Usage("bad-path", $"{request.Path} is not an absolute path");
        if (ServiceSandbox.Look().WhyNotReadable(request.Path) is { } unseen)
            throw ControlException.NotReadable(unseen);
        return new AddOrder(
            request.Path, request.Name, request.Licence, request.Revision, (int)request.Copies, request.Force,
            request.Origin)
        { Include = request.Include, Exclude = request.Exclude };
    }

    public Task<ListReply> ListAsync(ListRequest request, CancellationToken cancellation) =>
        inbox.AskNetworkAsync(core =>
    {
        var reply = new ListReply();
        reply.Models.AddRange(ModelLookup.Models(core).Select(m => ModelReplies.Of(core, m.Entry))
            .OrderBy(m => m.Name, StringComparer.Ordinal));
        return reply;
    }, cancellation);

    public async Task<ShowReply> ShowAsync(ShowRequest request, CancellationToken cancellation)
    {
        var (view, reply) = await inbox.AskAsync(core => ShowFromCore(core, request.Model), cancellation);
        var holders = await inbox.AskAsync(core => SourcePeers.Holders(core, view.Entry.ModelId), cancellation);
        var (content, problem) = await contents.GetAsync(view.Entry, holders, cancellation);
        reply.Read = ReadReplies.Of(held, scrub, view.Entry.ModelId);
        reply.ProofKept = view.Entry.ProofHash is not null;
        reply.Facts = FactsReplies.Of(view.Entry, content?.Manifest.Files.Select(f => f.Path) ?? []);
        if (content is null)
            return request.WithMetainfo || request.WithProof
                ? throw new ControlException(ControlExit.Incomplete, "no-metainfo", problem)
                : reply;
        reply.Files.AddRange(content.Manifest.Files.Select(ModelReplies.Of));
        var hints = await links.HintsAsync(content, cancellation);
        reply.Magnet = ClientLinks.Magnet(content, hints, request.Version1);
        if (request.WithMetainfo) reply.Metainfo = ByteString.CopyFrom(request.Version1
            ? content.Metainfo.ToVersion1Bytes(hints) : content.Metainfo.ToEngineBytes(hints));
        if (request.WithProof)
        {
            var pathOf = HeldFiles.Of(held, view.Entry.ModelId);
            var found = await proofs.LookAsync(content, holders, pathOf, isHashed: false, cancellation);
            reply.Proof = ProofReplies.Of(view.Entry, found, request.WithObjects ? pathOf : null);
        }
        return reply;
    }

    private (ModelView View, ShowReply Reply) ShowFromCore(SwarmCore? core, string name)
    {
        var view = ModelLookup.Find(core, name);
        var reply = new ShowReply { Model = ModelReplies.Of(core!, view.Entry) };
        reply.Holders.AddRange(ModelReplies.Holders(core!, view, clock.Now));
        AuditReplies.AddTo(reply, core!, view);
        var related = view.Entry.Facts?.Related;
        reply.Needed.AddRange(new NeededReplies(core!, jobs.Fetching, clock.Now, related).Of(related));
        return (view, reply);
    }
}
