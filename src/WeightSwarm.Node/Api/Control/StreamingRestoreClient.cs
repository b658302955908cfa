using Grpc.Core;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Export.Restore;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.V1;
using ManifestFile = WeightSwarm.Core.Content.Models.ManifestFile;
using RestoreProgress = WeightSwarm.Node.Export.Restore.RestoreProgress;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Runs <c>restore</c> in the CLI process, writing pieces that the daemon streams to it, so the daemon needs no access
/// to the target folder. Returns the same result type as a restore run by the daemon.
/// </summary>
public sealed class StreamingRestoreClient
{
    private readonly AsyncDuplexStreamingCall<TransferRequest, TransferEvent> _call;
    private readonly TransferOffer _offer;
    private readonly RestoreFileSelection _selection;

    private StreamingRestoreClient(AsyncDuplexStreamingCall<TransferRequest, TransferEvent> call, TransferOffer offer)
    {
        // Validated here too, because a compromised daemon must not choose the paths that the caller writes to.
        var (content, problem) = RecordBodyCodec.ParseEntry(offer.Entry.Span) is { } entry
            ? ModelContentProvider.Check(entry, offer.Manifest.ToByteArray(), offer.Metainfo.ToByteArray())
            : (null, "the daemon sent an invalid catalogue entry");
        (_call, _offer) = (call, offer);
        _selection = RestoreFileSelection.Create(
            content ?? throw new CommandException(CommandExitCode.Incomplete, "no-metainfo", problem),
            [.. offer.Files.Select(pattern => new FileGlob(pattern))]);
    }

    /// <summary>Whether the node's monthly traffic cap is reached.</summary>
    public bool IsOverCap => _offer.OverCap;

    /// <summary>Whether this process lacks permission to restore into a folder, or to verify it.</summary>
    public static bool IsDenied(string folder, bool onlyReads) =>
        onlyReads ? FileAccessCheck.IsReadDenied(folder) : FileAccessCheck.IsWriteDenied(folder);

    /// <summary>Gets a model's metadata on a new call, which must stay open for <see cref="RunAsync"/>.</summary>
    /// <exception cref="RpcException">The daemon cannot find the model, or is too old for this call.</exception>
    /// <exception cref="CommandException">No file matches.</exception>
    public static async Task<StreamingRestoreClient> OpenAsync(
        AsyncDuplexStreamingCall<TransferRequest, TransferEvent> call, RestoreRequest request,
        CancellationToken cancellation)
    {
        try
        {
            await call.RequestStream.WriteAsync(
                new TransferRequest { Model = request.Model, Files = { request.Files } }, cancellation);
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException)
        {
            // The call has already ended, and its response says why.
        }
        return await call.ResponseStream.MoveNext(cancellation) && call.ResponseStream.Current.Offer is { } offer
            ? new StreamingRestoreClient(call, offer)
            : throw new IOException("the daemon ended the transfer before sending model metadata; see its log");
    }

    /// <summary>Restores the model into the request's folder, or verifies that folder.</summary>
    /// <exception cref="CommandException">A file is in the way, or the volume is full or faulty.</exception>
    /// <exception cref="RpcException">The daemon cannot get all the data.</exception>
    public async Task<RestoreResult> RunAsync(
        RestoreRequest request, TimeProvider time, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        var folder = request.Folder;
        var pipeline = new RestorePipeline(folder, new LinuxVolumeInspector(), report, cancellation);
        RestoreResult result;
        if (request.Verify)
        {
            var verdicts = await pipeline.VerifyAsync(_selection);
            var intact = verdicts.Where(v => v.Outcome == FileVerificationStatus.Intact).Select(v => v.File).ToList();
            result = RestoreHandler.MapVerdicts(folder, verdicts, intact.Count == 0 ? null : CheckProof(intact));
        }
        else
            result = RestoreHandler.MapOutcome(
                folder, await pipeline.RunAsync(_selection, FetchAsync) with { Proof = CheckProof(_selection.Files) },
                inspects: _offer.Model.State == ModelReplyMapper.Proposed);
        result.Model = _offer.Model;
        return result;

        async Task<long> FetchAsync(RestoreFileSelection selection, RestoreStagingFolder staging)
        {
            var wasEmpty = staging.GetAllocatedBytes() == 0;
            try
            {
                return await new PieceReceiver(_call, selection, staging, time, report).ReceiveAsync(cancellation);
            }
            catch (RpcException e) when (
                !_offer.Catalogued && wasEmpty && e.Trailers.GetValue("weightswarm-code") == "incomplete")
            {
                // No other node will supply the rest.
                staging.Delete();
                throw;
            }
        }

        CommitProofResult? CheckProof(IEnumerable<ManifestFile> files) =>
            _selection.Content.Entry.ProofHash is null ? null
            : _offer.Proof.IsEmpty ? _offer.ProofRejected ? CommitProofResult.Reject(_offer.ProofProblem)
                : CommitProofResult.CreateUnavailable(_offer.ProofProblem)
            : CommitProofProvider.CheckFiles(
                _offer.Proof.ToByteArray(), _selection.Content, files, folder, cancellation);
    }
}
