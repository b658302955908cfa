using System.Net;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Manages the models in the torrent engine, each with exactly the pieces that this node trusts. The engine keeps a
/// model's files open between <see cref="AddAsync"/> and <see cref="CloseAsync"/>, and nothing else may modify them in
/// that time.
/// </summary>
internal sealed partial class ModelTorrents(
    EngineHost host, SwarmInbox inbox, HiddenHolders hidden, HoldingBook holdings, TwinTorrents twins,
    CustodyTable table, Listings listings, Clock clock, ILogger<ModelTorrents> log)
{
    private long _additions;

    private ITorrentEngine Engine => host.Engine;

    /// <summary>
    /// Loads a model, and adds it to the engine if it is shared. <paramref name="here"/> flags the trusted pieces; null
    /// means those of held and trashed slices. Returns false if the engine rejects it.
    /// </summary>
    public async Task<bool> AddAsync(ModelCustody custody, bool[]? here, CancellationToken stopping)
    {
        custody.Origin?.Dispose();
        if (custody.Addition == 0)
        {
            var listing = await listings.FindAsync(custody.Entry.ModelId, stopping);
            (custody.Listing, custody.IsShared) = (listing.State, listing.Shares(custody.Entry));
            custody.IsPrivate = listing.IsPrivate;
        }
        custody.Addition = ++_additions;
        try
        {
            custody.Key = !custody.IsShared ? "" : await Engine.AddAsync(new TorrentSpec
            {
                Metainfo = custody.Content.Metainfo.ToEngineBytes(),
                SaveFolder = custody.SaveFolder,
                SlicePieces = custody.DiskFiles.SlicePieces,
                PiecePriorities = custody.Priorities(),
                VerifiedPieces = here ?? custody.VerifiedPieces(),
                ReadOnly = custody.InPlace,
                Private = custody.IsPrivate,
                Addition = custody.Addition,
            }, stopping);
        }
        catch (TorrentEngineException e)
        {
            LogRefusedByEngine(custody.Entry.Model, e.Message);
            return false;
        }
        table.Models[custody.Entry.ModelId] = custody;
        return true;
    }

    /// <summary>Closes a model's files in the engine, so that they can be modified until it is reopened.</summary>
    public async Task CloseAsync(ModelCustody custody, CancellationToken stopping)
    {
        await twins.DropAsync(custody, stopping);
        if (custody.IsShared) await Engine.RemoveAsync(custody.Key, stopping);
        custody.Stopped = false;
    }

    /// <summary>
    /// Adds a closed model to the engine again. If the engine rejects it, all of its slices are withdrawn.
    /// </summary>
    public async Task ReturnAsync(ModelCustody custody, bool[]? here, CancellationToken stopping)
    {
        if (await AddAsync(custody, here, stopping))
        {
            if (custody.Wanted.Count > 0) await ConnectAsync(custody, stopping);
            return;
        }
        table.Models.TryRemove(custody.Entry.ModelId, out _);
        foreach (var slice in custody.Held.Slices)
            holdings.Withdraw(custody, slice, "the torrent engine could not reopen it");
        EndFetches(custody);
    }

    /// <summary>
    /// Re-adds a model with exactly its intact pieces, after some were found corrupt or discovered on disk.
    /// </summary>
    public async Task RenewAsync(ModelCustody custody, CancellationToken stopping)
    {
        await CloseAsync(custody, stopping);
        await ReturnAsync(custody, custody.PiecesHere(), stopping);
    }

    /// <summary>Unbans peers that sent a corrupt piece if the fetch has stalled since.</summary>
    public async Task LiftBansAsync(ModelCustody custody, CancellationToken stopping)
    {
        if (!custody.Bans.MayHaveBans || custody.Stopped || custody.Fetching.IsEmpty || !custody.Securing.IsEmpty
            || await Engine.GetStatusAsync(custody.Key, stopping) is not { State: TorrentState.Downloading } status)
            return;
        if (custody.Bans.ShouldLift(status.TotalDownloadedBytes, status.TotalWantedDoneBytes, clock.Now.MonotonicMs))
            await RenewAsync(custody, stopping);
    }

    /// <summary>Restarts a torrent that a failed write stopped, with only its trusted pieces.</summary>
    public async Task RestartAsync(ModelCustody custody, CancellationToken stopping)
    {
        await CloseAsync(custody, stopping);
        // Pieces that arrived before a write failed may never have reached the files.
        foreach (var slice in custody.Securing.Slices) holdings.EndFetch(custody, slice);
        custody.Pieces.KeepOnly(custody.Held);
        await ReturnAsync(custody, here: null, stopping);
    }

    /// <summary>Cancels the fetches of a model and unloads it.</summary>
    public Task GiveWayAsync(ModelCustody custody, CancellationToken stopping)
    {
        EndFetches(custody);
        return LeaveAsync(custody, stopping);
    }

    /// <summary>Stops serving and fetching a model. Its files and records are kept.</summary>
    public Task LeaveAsync(ModelCustody custody, CancellationToken stopping) =>
        LeaveAsync(custody, Timeout.InfiniteTimeSpan, stopping);

    /// <summary>Stops serving and fetching a model. Returns whether the engine closed its files in time.</summary>
    public async Task<bool> LeaveAsync(ModelCustody custody, TimeSpan patience, CancellationToken stopping)
    {
        foreach (var slice in custody.Reserved.Keys.ToList()) holdings.EndRoom(custody, slice);
        var twinIsGone = await twins.DropAsync(custody, patience, stopping);
        var isGone = !custody.IsShared
            || await host.RemoveAsync(custody.Key, twinIsGone ? patience : TimeSpan.Zero, stopping);
        custody.Stopped = false;
        custody.Origin?.Dispose();
        table.Models.TryRemove(custody.Entry.ModelId, out _);
        return twinIsGone && isGone;
    }

    /// <summary>Sets the engine's piece priorities so that it requests only wanted pieces.</summary>
    public Task PrioritiseAsync(ModelCustody custody, CancellationToken stopping) => custody.IsShared
        ? Engine.SetPiecePrioritiesAsync(custody.Key, custody.Priorities(), stopping) : Task.CompletedTask;

    /// <summary>Returns a flag for each piece that the engine has; null if the model is not in the engine.</summary>
    public Task<bool[]?> PiecesAsync(ModelCustody custody, CancellationToken stopping) =>
        Engine.GetPiecesAsync(custody.Key, stopping);

    /// <summary>
    /// Connects to every online holder and to peers fetching the same model. The engine ignores known peers.
    /// </summary>
    public async Task ConnectAsync(ModelCustody custody, CancellationToken stopping)
    {
        if (!custody.IsShared) return;
        var peers = await inbox.AskAsync(core => SourcePeers.Of(core, custody.Entry.ModelId), stopping);
        foreach (var peer in peers) await Engine.ConnectPeerAsync(custody.Key, peer, stopping);
        await hidden.CallAsync(custody.Entry.ModelId, Engine, stopping);
    }

    /// <summary>Dials a peer that cannot dial this node and has asked for a connection for one model.</summary>
    public Task ConnectAsync(Hash256 model, IPEndPoint peer, CancellationToken stopping) =>
        table.Models.TryGetValue(model, out var custody) && custody.IsShared
            ? Engine.ConnectPeerAsync(custody.Key, peer, stopping)
            : Task.CompletedTask;

    private void EndFetches(ModelCustody custody)
    {
        foreach (var slice in custody.Wanted.Concat(custody.Securing.Slices)) holdings.EndFetch(custody, slice);
    }

    [LoggerMessage(2002, LogLevel.Error, "The engine rejected {Model}: {Problem}")]
    private partial void LogRefusedByEngine(string model, string problem);
}
