using WeightSwarm.Control.Server;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Handles <c>network create</c> and <c>network join</c>.</summary>
public sealed class JoinNetworkHandler(
    NetworkMembershipManager membership, NetworkCommandHandler network, OfferHandler offers,
    JoinConnectivityProbe probe, NodeStore store, FollowStore follows, SiteInviteReader sites) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("CreateNetwork", CreateNetworkAsync), new("JoinNetwork", JoinNetworkAsync)];

    /// <summary>Founds a network, with a name of 1 to 64 characters.</summary>
    public async Task<NetworkReply> CreateNetworkAsync(CreateNetworkRequest request, CancellationToken cancellation)
    {
        if (request.Name.Length is 0 or > 64 || request.Name.Any(char.IsControl))
            throw new CommandException(
                ErrorCode.BadName, $"the network's name has {request.Name.Length} characters; it must have 1 to 64");
        var predecessor = store.Membership.Get()?.Network;
        await membership.CreateAsync(request.Name, request.FromCurrent, basis => Apply(request, basis), cancellation);
        if (request.FromCurrent) follows.MoveTo(store.Membership.Get()?.Network, predecessor);
        return await ShowNewNetworkAsync(cancellation);
    }

    /// <summary>Joins the network of an invite, or of a site's link.</summary>
    public async Task<NetworkReply> JoinNetworkAsync(JoinNetworkRequest request, CancellationToken cancellation)
    {
        var (invite, at) = (request.Invite, request.At.ToList());
        if (NetworkInvite.FindSiteLink(invite) is { } link)
        {
            var listed = await sites.ReadAsync(link, cancellation);
            (invite, at) = ($"{listed.Invite}", [.. at.Union(listed.At)]);
        }
        // An address alone is meant for the current network, whose invite the owner may no longer have.
        if (invite.Length == 0 && at.Count > 0 && store.Membership.Get() is { } current)
            invite = $"{new NetworkInvite(current.Network, [])}";
        var (changed, targets) = await membership.JoinAsync(
            invite, at, request.LeaveCurrent, request.Offer, cancellation);
        var outcome = await probe.RunAsync(targets, cancellation);
        if (!changed && request.Offer is { } selection) await offers.OfferAsync(selection, cancellation);
        var reply = await ShowNewNetworkAsync(cancellation);
        reply.Join = outcome;
        return reply;
    }

    private static ReplicationPolicy Apply(CreateNetworkRequest request, ReplicationPolicy defaults)
    {
        var timings = request.Pace.Length == 0 ? defaults.Timings : TimingProfile.FindByName(request.Pace)
            ?? throw new CommandException(
                ErrorCode.BadPace,
                $"--pace must be real (normal timers) or drill (short test timers), not '{request.Pace}'");
        var slice = request.SliceBytes == 0 ? defaults.SliceBytes : (long)request.SliceBytes;
        if (slice is < 1 << 20 or > 1L << 40)
            throw new CommandException(ErrorCode.BadSlice, $"--slice {request.SliceBytes} is outside 1 MiB to 1 TiB");
        return NetworkCommandHandler.Apply(request.Copies, request.Domains, defaults) with
        {
            Timings = timings,
            SliceBytes = slice,
            IsPrivate = defaults.IsPrivate || request.Private,
            RebalancesWhenFull = !request.FromCurrent || defaults.RebalancesWhenFull,
            RescuesSingleCopies = !request.FromCurrent || defaults.RescuesSingleCopies,
        };
    }

    private async Task<NetworkReply> ShowNewNetworkAsync(CancellationToken cancellation)
    {
        var reply = await network.ShowNetworkAsync(cancellation);
        reply.HasLocalModels = store.Entries.List().Count > 0;
        return reply;
    }
}
