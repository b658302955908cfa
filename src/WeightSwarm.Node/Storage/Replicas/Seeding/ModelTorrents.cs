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
/// The models in the engine: each with exactly the pieces that this node vouches for. The engine holds a model's files
/// open between <see cref="AddAsync"/> and <see cref="CloseAsync"/>; nothing else changes them then.
/// </summary>
internal sealed partial class ModelTorrents(
    EngineHost host, SwarmInbox inbox, HiddenHolders hidden, HoldingBook holdings, TwinTorrents twins,
    CustodyTable table, Listings listings, Clock clock, ILogger<ModelTorrents> log)
{
    private long _additions;

    private ITorrentEngine Engine => host.Engine;

    /// <summary>Loads a model, into the engine too if it is shared. Returns false if the engine rejects it.</summary>
    /// <param name="custody">The model.</param>
    /// <param name="here">What is vouched for, a flag per piece; null: the slices that are held, or in the
    /// trash.</param>
    /// <param name="stopping">Ends the call.</param>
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

    /// <summary>The engine lets go of a model's files; they may be changed until it has them back.</summary>
    public async Task CloseAsync(ModelCustody custody, CancellationToken stopping)
    {
        await twins.DropAsync(custody, stopping);
        if (custody.IsShared) await Engine.RemoveAsync(custody.Key, stopping);
        custody.Stopped = false;
    }

    /// <summary>Gives the engine back what it has let go of. Where it refuses, nothing of it is vouched for any
    /// more.</summary>
    public async Task ReturnAsync(ModelCustody custody, bool[]? here, CancellationToken stopping)
    {
        if (await AddAsync(custody, here, stopping))
        {
            if (custody.Wanted.Count > 0) await ConnectAsync(custody, stopping);
            return;
        }
        table.Models.TryRemove(custody.Entry.ModelId, out _);
        foreach (var slice in custody.Held.Slices)
            holdings.Withdraw(custody, slice, "the engine does not take it back");
        EndFetches(custody);
    }

    /// <summary>The engine gets exactly those pieces that are right, after some were found bad or found here.</summary>
    public async Task RenewAsync(ModelCustody custody, CancellationToken stopping)
    {
        await CloseAsync(custody, stopping);
        await ReturnAsync(custody, custody.PiecesHere(), stopping);
    }

    /// <summary>Where a fetch has stood still since a wrong piece, those who sent one are asked again.</summary>
    public async Task LiftBansAsync(ModelCustody custody, CancellationToken stopping)
    {
        if (!custody.Bans.MayHaveBans || custody.Stopped || custody.Fetching.IsEmpty || !custody.Securing.IsEmpty
            || await Engine.GetStatusAsync(custody.Key, stopping) is not { State: TorrentState.Downloading } status)
            return;
        if (custody.Bans.ShouldLift(status.TotalDownloadedBytes, status.TotalWantedDoneBytes, clock.Now.MonotonicMs))
            await RenewAsync(custody, stopping);
    }

    /// <summary>A failed write has stopped the torrent: it starts again with what is vouched for.</summary>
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

    /// <summary>Nothing of a model is served or fetched here any more. Its files and its records stay.</summary>
    public Task LeaveAsync(ModelCustody custody, CancellationToken stopping) =>
        LeaveAsync(custody, Timeout.InfiniteTimeSpan, stopping);

    /// <summary>The same; answers whether the engine has let go of the files in time.</summary>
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

    /// <summary>Asks for what is wanted, and for nothing else.</summary>
    public Task PrioritiseAsync(ModelCustody custody, CancellationToken stopping) => custody.IsShared
        ? Engine.SetPiecePrioritiesAsync(custody.Key, custody.Priorities(), stopping) : Task.CompletedTask;

    /// <summary>The pieces that the engine has, a flag for each; null when it does not know the model.</summary>
    public Task<bool[]?> PiecesAsync(ModelCustody custody, CancellationToken stopping) =>
        Engine.GetPiecesAsync(custody.Key, stopping);

    /// <summary>Connects to every present holder, and to those who fetch the same; the engine ignores known
    /// peers.</summary>
    public async Task ConnectAsync(ModelCustody custody, CancellationToken stopping)
    {
        if (!custody.IsShared) return;
        var peers = await inbox.AskAsync(core => SourcePeers.Of(core, custody.Entry.ModelId), stopping);
        foreach (var peer in peers) await Engine.ConnectPeerAsync(custody.Key, peer, stopping);
        await hidden.CallAsync(custody.Entry.ModelId, Engine, stopping);
    }

    /// <summary>A peer that cannot dial this node has asked to be dialled, for one model.</summary>
    public Task ConnectAsync(Hash256 model, IPEndPoint peer, CancellationToken stopping) =>
        table.Models.TryGetValue(model, out var custody) && custody.IsShared
            ? Engine.ConnectPeerAsync(custody.Key, peer, stopping)
            : Task.CompletedTask;

    private void EndFetches(ModelCustody custody)
    {
        foreach (var slice in custody.Wanted.Concat(custody.Securing.Slices)) holdings.EndFetch(custody, slice);
    }

    [LoggerMessage(2002, LogLevel.Error, "The engine refuses {Model}: {Problem}")]
    private partial void LogRefusedByEngine(string model, string problem);
}
