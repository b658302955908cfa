using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Client;

/// <summary>
/// Runs <c>restore</c> in the CLI process, writing pieces that the daemon streams to it, so the daemon needs no access
/// to the target folder. Returns the same result type as a restore run by the daemon.
/// </summary>
public sealed class StreamingRestoreClient
{
    private readonly AsyncDuplexStreamingCall<TransferRequest, TransferEvent> _call;
    private readonly TransferOffer _offer;
    private readonly ModelContent _content;

    private StreamingRestoreClient(AsyncDuplexStreamingCall<TransferRequest, TransferEvent> call, TransferOffer offer)
    {
        // Validated here too, because a compromised daemon must not choose the paths that the caller writes to.
        var (content, problem) = RecordBodyCodec.ParseEntry(offer.Entry.Span) is { } entry
            ? ModelContentProvider.Check(entry, offer.Manifest.ToByteArray(), offer.Metainfo.ToByteArray())
            : (null, "the daemon sent an invalid catalogue entry");
        (_call, _offer) = (call, offer);
        _content = content ?? throw new CommandException(ErrorCode.NoMetainfo, problem);
    }

    /// <summary>Whether the node's monthly traffic cap is reached.</summary>
    public bool IsOverCap => _offer.OverCap;

    /// <summary>Whether this process lacks permission to restore into a folder, or to verify it.</summary>
    public static bool IsDenied(string folder, bool onlyReads) =>
        onlyReads ? FileAccessCheck.IsReadDenied(folder) : FileAccessCheck.IsWriteDenied(folder);

    /// <summary>Gets a model's metadata on a new call, which must stay open for <see cref="RunAsync"/>.</summary>
    /// <exception cref="RpcException">The daemon cannot find the model.</exception>
    /// <exception cref="CommandException">The metadata is invalid.</exception>
    public static async Task<StreamingRestoreClient> OpenAsync(
        AsyncDuplexStreamingCall<TransferRequest, TransferEvent> call, RestoreRequest request,
        CancellationToken cancellation, Action? onHolderPaused = null, bool isArchive = false)
    {
        try
        {
            var first = new TransferRequest { Model = request.Model, Files = { request.Files }, IsArchive = isArchive };
            await call.RequestStream.WriteAsync(first, cancellation);
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException)
        {
            // The call has already ended, and its response says why.
        }
        while (await call.ResponseStream.MoveNext(cancellation))
        {
            if (call.ResponseStream.Current.Offer is { } offer) return new StreamingRestoreClient(call, offer);
            if (!call.ResponseStream.Current.HolderPaused) break;
            onHolderPaused?.Invoke();
        }
        throw new IOException("the daemon ended the transfer before sending model metadata; see its log");
    }

    /// <summary>Restores the model into the request's folder, or verifies that folder.</summary>
    /// <exception cref="CommandException">A file is in the way, or the volume is full or faulty.</exception>
    /// <exception cref="RpcException">The daemon cannot get all the data.</exception>
    public Task<RestoreResult> RunAsync(ClientRestore restore, uint daemonUser, TimeProvider time)
    {
        var stored = _offer.Extents.Select(
            extent => new StoredExtent(
                (int)extent.FirstPiece, (int)extent.Pieces, extent.Path, (long)extent.Offset, extent.Donated)
            {
                DaemonUser = daemonUser,
            });
        var proof = _offer.Proof.IsEmpty ? null : _offer.Proof.ToByteArray();
        // A pattern may match only in another selection.
        var requiresGlobs = !restore.Globs.IsEmpty && _offer.Model.OtherSelections.Count == 0;
        return restore.RunAsync(new RestoreSource(_content, proof, FetchAsync, one => ReadAsync(one, restore))
        {
            Commit = _offer.Attachment == 0 ? null
                : _content.Entry.Attachments.ElementAtOrDefault((int)_offer.Attachment - 1)
                    ?? throw ModelRestoreSource.CreateUnavailableError(_content.Entry, "the description"),
            Globs = requiresGlobs ? restore.Globs : [.. _offer.Files.Select(path => new FileGlob(path))],
            Model = _offer.Model,
            MissingProof = _offer.ProofRejected ? CommitProofResult.Reject(_offer.ProofProblem)
                : CommitProofResult.CreateUnavailable(_offer.ProofProblem),
        });

        async Task<long> FetchAsync(RestoreFileSelection selection, RestoreStagingFolder staging)
        {
            var wasEmpty = staging.GetAllocatedBytes() == 0;
            try
            {
                return await new PieceReceiver(_call, selection, stored, staging, time, restore.Report)
                    .ReceiveAsync(restore.Cancellation);
            }
            catch (RpcException e) when (
                !_offer.Catalogued && wasEmpty
                    && e.Trailers.GetValue("weightswarm-code") == ErrorCode.Incomplete.ToName())
            {
                // No other node will supply the rest.
                staging.Delete();
                throw;
            }
        }
    }

    private async Task<byte[]?> ReadAsync(AttachedContent content, ClientRestore restore)
    {
        var request = new TransferRequest { Content = ByteString.CopyFrom(content.Hash.ToArray()) };
        await _call.RequestStream.WriteAsync(request, restore.Cancellation);
        using var received = new MemoryStream();
        while (await _call.ResponseStream.MoveNext(restore.Cancellation)
            && _call.ResponseStream.Current.Chunk is { } chunk)
            if (received.Length < content.MaxBytes)
                received.Write(chunk.Data.Span);
        var bytes = received.ToArray();
        return Hash256.Compute(bytes) == content.Hash ? bytes : null;
    }
}
