using Grpc.Core;
using WeightSwarm.Control.Server;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>Handles <c>follow</c>, <c>unfollow</c>, and <c>add</c> for a pattern or a collection.</summary>
public sealed class FollowHandler(
    FollowService service, FollowDownloads downloads, HistoryRequests history, DonationLedger ledger, SwarmHandle swarm,
    Clock clock) : IControlHandler, IStatusSource
{
    private static readonly TimeSpan _progressInterval = TimeSpan.FromMilliseconds(500);

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
        [new("Follow", StreamAsync), new("FollowRules", ListAsync), new("Unfollow", UnfollowAsync)];

    /// <inheritdoc/>
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation) => reply.Following.AddRange(
        (await service.ListRecentAsync(cancellation)).Select(follower => Map(follower, withModels: false)));

    /// <summary>Lists the rules, after checking their sources if the request says so.</summary>
    public async Task<FollowReply> ListAsync(FollowRulesRequest request, CancellationToken cancellation)
    {
        if (request.Now) await service.CheckNowAsync(cancellation);
        return Map(await service.ListAsync(cancellation), cancelled: []);
    }

    /// <summary>Removes a rule and cancels its downloads.</summary>
    public async Task<FollowReply> UnfollowAsync(UnfollowRequest request, CancellationToken cancellation)
    {
        var cancelled = await service.RemoveAsync(request.Source, cancellation);
        return Map(await service.ListAsync(cancellation), cancelled);
    }

    /// <summary>Previews or saves a rule. A round of <c>add</c> continues if the call is cancelled.</summary>
    public async Task<FollowReply> FollowAsync(
        FollowRequest request, Func<string, Task> report, CancellationToken cancellation)
    {
        var source = AddRequestMapper.ToHubRequest(new AddRequest { FromHub = request.Source ?? new() });
        if (request is not { Once: true, Gated: true }) source = source with { Token = "" };
        var draft = await service.DraftAsync(source, request.Options ?? new(), request.Once, cancellation);
        if (request.DryRun)
        {
            await WatchAsync(service.PreviewAsync(draft, cancellation), draft, report);
            return await MapPreviewAsync(draft, cancellation);
        }
        var saving = service.SaveAsync(draft, cancellation);
        await WatchAsync(saving, draft, report);
        var (follower, cancelled) = await saving;
        if (request.Once) await WatchAsync(WaitForRoundAsync(follower, cancellation), follower, report);
        return Map([follower], cancelled);
    }

    private async Task StreamAsync(
        FollowRequest request, IServerStreamWriter<FollowEvent> client, CancellationToken cancellation)
    {
        var result = await FollowAsync(
            request, text => client.WriteAsync(new() { Progress = text }, cancellation), cancellation);
        await client.WriteAsync(new FollowEvent { Result = result }, cancellation);
    }

    private async Task WaitForRoundAsync(Follower follower, CancellationToken cancellation)
    {
        while ((await service.ListAsync(cancellation)).Contains(follower)
            && follower.Plan is { IsSuspended: false } plan && plan[FollowStatus.Queued].Any())
            await Task.Delay(_progressInterval, clock.Time, cancellation);
        await downloads.TidyAsync(follower, cancellation);
    }

    private async Task WatchAsync(Task work, Follower follower, Func<string, Task> report)
    {
        while (!await work.EndsWithinAsync(_progressInterval, clock.Time))
            await report(follower.WaitReason is { Length: > 0 } reason ? reason : follower.Plan switch
            {
                null => $"listing {follower.Rule.Source}",
                var plan when plan[FollowCode.Unchecked].Count() is > 0 and var left =>
                    $"inspecting repositories, {left} left",
                var plan => plan[FollowCode.Downloading].FirstOrDefault(one => one.Reason.Length > 0)?.Reason
                    ?? (downloads.IsPaused ? "this node is paused; see `weightswarm status`"
                        : $"adding models, {plan[FollowStatus.Queued].Count()} left"),
            });
        await work;
    }

    private async Task<FollowReply> MapPreviewAsync(Follower draft, CancellationToken cancellation)
    {
        var view = await swarm.GetViewAsync(cancellation) ?? throw SwarmHandle.NoNetwork();
        var (reply, rule) = (Map([draft], cancelled: []), draft.Rule);
        var (copies, bytes) =
            (rule.Copies > 0 ? rule.Copies : (uint)view.Policy.Copies, (long)reply.Rules[0].QueuedBytes);
        // This node's own record may be a few minutes old.
        var free = view.Nodes.Values
            .Where(node => node is { IsCounted: true, Draining: false, AcceptsNothingNew: false, DonatedBytes: > 0 })
            .Where(node => node.Id != view.Self).Select(node => node.FreeBytes)
            .Append(ledger.GetRecentStatus().Sum(donation => donation.AvailableBytes)).ToList();
        reply.Preview = new FollowPreview
        {
            Copies = copies,
            // A node holds at most one copy, however much space it has.
            LackingBytes = (ulong)Math.Max(0, bytes * copies - free.Sum(room => Math.Min(bytes, room))),
            PrivateNetwork = view.Policy.IsPrivate,
            ReservedBudgetBytes = (ulong)draft.Plan!.ReservedBudgetBytes,
        };
        if (draft.Plan[FollowCode.NoRoom].Select(one => one.Bytes).ToList() is [_, ..] large)
            reply.Notes.Add(
                $"{Plural.Format(large.Count, "more model")}, {ByteSize.Format(large.Sum())}, would be added if " +
                $"there were enough donated space; the largest needs {ByteSize.Format(large.Max())}");
        reply.Notes.AddRange(rule.Exclude
            .Where(pattern => !draft.State.Repositories.Values.Any(one => FollowRule.Matches(pattern, one.Listed.Name)))
            .Select(pattern => $"the exclusion '{pattern}' matches no repository; it does not apply to files"));
        if (history.IsEnabled) reply.Notes.Add(HistoryRequests.Note);
        return reply;
    }

    private static FollowReply Map(IReadOnlyList<Follower> followers, IReadOnlyList<string> cancelled) => new()
    {
        Rules = { followers.Select(follower => Map(follower, withModels: true)) },
        Notes =
        {
            cancelled.Select(model => $"cancelled the download of {model}"),
            followers.SelectMany(follower => new[] { follower.WaitReason, follower.SeederProblem })
                .Where(reason => reason.Length > 0).Distinct(),
            followers.Where(follower => follower.State.MovedTo is not null)
                .Select(follower => $"{follower.Rule.Source} is now called {follower.State.MovedTo}"),
            followers.Where(follower => follower.State.Repositories.IsEmpty).Select(follower =>
                follower.Rule.Site is not null ? $"{follower.Rule.Source} lists no model so far" :
                $"{follower.Rule.Hub} lists no public model for {follower.Rule.Source} so far; check the spelling"),
        },
    };

    private static FollowRuleInfo Map(Follower follower, bool withModels)
    {
        var (rule, plan) = (follower.Rule, follower.Plan!);
        return new FollowRuleInfo
        {
            Source = rule.Source,
            Hub = rule.Hub,
            SiteKey = rule.Site?.Key ?? "",
            Options = new FollowOptions
            {
                BudgetBytes = (ulong)rule.BudgetBytes,
                MaxModelBytes = (ulong)rule.MaxModelBytes,
                MinLikes = rule.MinLikes,
                Copies = rule.Copies,
                Licences = { rule.Licences },
                Exclude = { rule.Exclude },
            },
            Once = rule.IsOnce,
            Preserved = (uint)plan[FollowStatus.Preserved].Count(one => !IsArriving(one)),
            Arriving = (uint)plan[FollowCode.Arriving].Count(),
            Queued = (uint)plan[FollowStatus.Queued].Count(),
            Skipped = (uint)plan[FollowStatus.Skipped].Count(),
            PreservedBytes = (ulong)plan[FollowStatus.Preserved].Where(one => !IsArriving(one)).Sum(one => one.Bytes),
            QueuedBytes = (ulong)plan[FollowStatus.Queued].Sum(one => one.Bytes),
            BudgetUsedBytes = (ulong)plan.UsedBytes,
            IntakeBytesPerDay = (ulong)plan.IntakeBytes,
            CheckedMs = (ulong)follower.State.CheckedMs,
            Problem = plan.IsSuspended ? plan.Suspension : follower.Error,
            Models = { withModels ? plan.Decisions.Select(Map) : [] },
        };
    }

    private static bool IsArriving(FollowDecision decision) => decision.Code == FollowCode.Arriving;

    private static FollowedModelInfo Map(FollowDecision decision) => new()
    {
        Name = decision.Repository.Name,
        State = IsArriving(decision) ? FollowCode.Arriving.ToName() : decision.Status.ToName(),
        Code = decision.Code?.ToName() ?? "",
        Reason = decision.Reason,
        Bytes = (ulong)decision.Bytes,
    };
}
