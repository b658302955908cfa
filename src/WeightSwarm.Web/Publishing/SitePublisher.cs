using Grpc.Core;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Publishing;

/// <summary>Handles <c>publish</c>, and keeps one site current.</summary>
internal sealed class SitePublisher(
    SiteRequestValidator validator, SiteWriter writer, SiteModelWriter models, ModelCardStore cards, SwarmHandle swarm,
    GatewayChecker gateways, VisitorReachCheck visitors, NodeStore store, Clock clock)
    : PeriodicLoop(clock), IControlHandler, IDiagnosticSource
{
    private const long PollMs = 5_000;

    private readonly AsyncLock _lock = new();
    private readonly WakeSignal _wake = new();
    private volatile Lazy<KeptSite?> _kept = new(() => store.Values.KeptSite.Get());
    private volatile PublishReply? _last;
    private long _catalogueVersion, _dueMs = long.MinValue;
    private ModelDeclineRuleSet? _declines;

    public IEnumerable<Rpc> Rpcs => [new("Publish", PublishAsync)];

    protected override long IntervalMs => Math.Min(PollMs, swarm.PollTimings.PlanMs);
    protected override bool WaitsFirst => true;

    private KeptSite? Kept => _kept.Value;

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (Kept is not { Request: var site } kept) yield break;
        var listed = GatewayUrl.ParseAll(site.Gateways);
        if ($"{swarm.Network}" == kept.Network && snapshot?.Reach is { } reach
            && visitors.Diagnose(site, listed, snapshot, reach) is { } unreachable)
            yield return unreachable;
        if (_last is not { Problem.Length: > 0 } last) yield break;
        yield return new(
            DiagnosticKinds.PublishFailing, site.Folder,
            $"The site in '{site.Folder}' is not being updated: {last.Problem}", SuggestRemedy(site, last.KeptCurrent));
    }

    /// <summary>Makes the next update due at once.</summary>
    public void Retry() => _dueMs = long.MinValue;

    /// <summary>Stops keeping the site current, and returns its folder, if any.</summary>
    public async Task<string> StopPublishingAsync(CancellationToken cancellation)
    {
        using var turn = await _lock.EnterAsync(cancellation);
        return Keep(null, null);
    }

    private static RemedyList SuggestRemedy(PublishRequest site, bool willRetry)
    {
        const string TakeOffline = "Take the site offline if it should no longer be public";
        var retry = new RemedyAction(
            RemedyActionKind.RetryPublishing, PublishCommandText.FormatArguments(site), "Update the site now");
        var stop = new RemedyAction(RemedyActionKind.StopPublishing, "publish --stop", "Stop updating the site");
        if (willRetry)
            return retry.Suggest(command => $"Fix the cause and retry with {command}", "Once the cause is fixed")
                .Or(stop.Suggest(command => $"or run {command}", "Its files stay as they are"), ", ");
        return stop.Suggest(command => $"{TakeOffline}, and run {command}", $"Its files stay. {TakeOffline}")
            .Or($"In a successor network, `{retry.Command}` continues it with the same links");
    }

    protected override Task WaitAsync(CancellationToken stopping) =>
        Kept is null ? _wake.WaitAsync(stopping) : base.WaitAsync(stopping);

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (Kept is not { } kept) return;
        // This node may be one of the site's gateways.
        if (swarm.Current?.Declines is var declines && declines != _declines)
            (_declines, _dueMs) = (declines, long.MinValue);
        if (_catalogueVersion == swarm.CatalogueVersion && Clock.Now.MonotonicMs < _dueMs) return;
        if (_last is null && await IsStartingAsync(stopping)) return;
        // Copy counts change fastest just after a model is added.
        var waitMs = _catalogueVersion == swarm.CatalogueVersion ? swarm.Timings.FollowMs : swarm.Timings.PlanMs;
        (_catalogueVersion, _dueMs) = (swarm.CatalogueVersion, Clock.Now.MonotonicMs + waitMs);
        try
        {
            await models.FetchMissingAsync(await GetPublicSnapshotAsync(kept.Network, stopping), stopping);
            await UpdateAsync(kept, stopping);
            // Cards come afterwards, because a withdrawal must not wait for them.
            if (await cards.FetchMissingAsync(await GetPublicSnapshotAsync(kept.Network, stopping), stopping))
                _dueMs = long.MinValue;
        }
        catch (Exception e) when (e is DaemonSetupException || ControlService.ToExpectedError(e) is not null)
        {
            var willRetry = $"{swarm.Network}" == kept.Network && !swarm.IsPrivate;
            if (ReferenceEquals(kept, Kept)) _last = new(GetState()) { Problem = e.Message, KeptCurrent = willRetry };
        }
    }

    private async Task UpdateAsync(KeptSite kept, CancellationToken stopping)
    {
        using var turn = await _lock.EnterAsync(stopping);
        if (!ReferenceEquals(kept, Kept)) return;
        var snapshot = await GetPublicSnapshotAsync(kept.Network, stopping);
        // Parents are never created here: the volume may have been unmounted.
        if (Directory.Exists(Path.GetDirectoryName(kept.Request.Folder))) SiteFolder.Create(kept.Request.Folder);
        _last = new(await writer.WriteAsync(kept.Request, snapshot, stopping)) { KeptCurrent = true };
    }

    private async Task<PublishReply> PublishAsync(PublishRequest request, ServerCallContext call)
    {
        var cancellation = call.CancellationToken;
        if (request.Stop) return new PublishReply { Stopped = await StopPublishingAsync(cancellation) };
        if (request.Folder.Length == 0) return GetState();

        var network = $"{swarm.Network ?? throw SwarmHandle.NoNetwork()}";
        var snapshot = await GetPublicSnapshotAsync(network, cancellation);
        request = validator.Validate(request, call.GetCaller());
        SiteFolder.Create(request.Folder);
        await models.FetchMissingAsync(snapshot, cancellation);
        await cards.FetchMissingAsync(snapshot, cancellation);
        var reply = await WriteAsync(request, network, cancellation);
        var listed = GatewayUrl.ParseAll(reply.Gateways);
        var problems = await Task.WhenAll(listed.Select(url => gateways.TestAsync(url, snapshot, cancellation)));
        reply.GatewayProblems.Add(problems.Append(gateways.DescribeUnserved(listed, snapshot)).OfType<string>());
        return reply;
    }

    private async Task<PublishReply> WriteAsync(PublishRequest request, string network, CancellationToken cancellation)
    {
        using var turn = await _lock.EnterAsync(cancellation);
        var reply = await writer.WriteAsync(request, await GetPublicSnapshotAsync(network, cancellation), cancellation);
        reply.KeptCurrent = request.Keep || Kept?.Request.Folder == request.Folder;
        request.Url = reply.Link.Split('#')[0];
        request.Gateways.Clear();
        request.Gateways.Add(reply.Gateways);
        if (reply.KeptCurrent) reply.Stopped = Keep(new() { Request = request, Network = network }, reply.Clone());
        return reply;
    }

    private PublishReply GetState() => Kept?.Request is not { } site ? new()
        : _last ?? new()
        {
            Folder = site.Folder,
            KeptCurrent = true,
            Invite = site.Invite,
            Seeders = { site.Seeders },
            Gateways = { site.Gateways },
        };

    /// <summary>Replaces the site that is kept current. Returns the folder that no longer is, if any.</summary>
    private string Keep(KeptSite? site, PublishReply? state)
    {
        var previous = Kept?.Request.Folder ?? "";
        if (!Equals(site, Kept)) store.Values.KeptSite.Save(site);
        (_kept, _last) = (new(site), state);
        _wake.Set();
        return previous == site?.Request.Folder ? "" : previous;
    }

    /// <summary>Whether this node has just started, and has yet to hear what the other members hold.</summary>
    private async Task<bool> IsStartingAsync(CancellationToken cancellation) =>
        await swarm.GetSnapshotAsync(cancellation) is { HasReconciled: false } snapshot
        && snapshot.GetReachability(Clock.Now) is { } reach
        && reach.Others.Any() && reach.AwakeMs < swarm.Timings.StartupQuietMs;

    private async Task<SwarmSnapshot> GetPublicSnapshotAsync(string network, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (snapshot is null || $"{snapshot.Network}" != network)
            throw new CommandException(ErrorCode.OtherNetwork, "this node has left the network that the site lists");
        if (snapshot.View is null)
            throw new CommandException(
                ErrorCode.NoRules,
                "this node has not received the network's rules yet; `weightswarm status` shows why");
        return !snapshot.View.Policy.IsPrivate ? snapshot : throw new CommandException(
            ErrorCode.PrivateNetwork,
            $"the network '{snapshot.Charter!.Name}' is private, so its catalogue cannot be published; its nodes can " +
            "list it with `weightswarm ls`");
    }
}
