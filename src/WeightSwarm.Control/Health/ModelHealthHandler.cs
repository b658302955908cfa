using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Restoring;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Durability;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using ModelHealth = WeightSwarm.Core.Replication.Planning.Counting.ModelHealth;

namespace WeightSwarm.Control.Health;

/// <summary>Handles <c>health</c>: each model's replica count and yearly loss risk, with explanations.</summary>
public sealed class ModelHealthHandler(
    ModelReportReader reports, ModelLookup lookup, DaemonRuntimeInfo daemon, NodeStore store,
    TestRestoreHistoryStore testRestores, SwarmHandle swarm, NetworkMembershipService network,
    PortForwardingAdvice ports, NetworkDiagnostics networkProblems, CheckProgress checks,
    ChosenHubs hubs, ArrivalDiagnostics arrivals) : IControlHandler
{
    private const string Basis =
        "counted: the node has hashed every piece and signed a statement that it has the copy, and no audit by " +
        "this node contradicts that; verified: a counted copy that is this node's own or was recently audited with " +
        "random samples by a node in another failure domain; claimed: any other counted copy";
    private const string NoEstimate =
        "not estimated: a yearly risk is meaningless with this network's short test timers (--pace drill)";

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Health", ReadAsync)];

    /// <summary>Rates the commit that a name asks for, the models that it covers, or all catalogued ones.</summary>
    public async Task<HealthReply> ReadAsync(HealthRequest request, CancellationToken cancellation)
    {
        var name = request.Model.Length == 0 ? null : await lookup.FindQuicklyAsync(request.Model, cancellation);
        var only = name is null ? null : await RequireCataloguedAsync(name, cancellation);
        var report = await reports.ReadAsync(only is [var one] ? one : null, cancellation);
        var reply = report is null ? DescribeNotJoined() : DescribeModels(report, only, name?.NamedCommits ?? []);
        if (only is null) reply.ModelsUnlisted = (uint)ModelLookup.ListUnlisted(report?.Swarm, store).Count();
        if (report is null) return reply;
        reply.SpaceNeededBytes = (ulong)SpaceShortfallCalculator.Compute(report.View, report.Reach.Now);
        reply.SpaceForNextCopy = ModelVerdictMapper.MapShortfall(report.View, report.Reach.Now);
        reply.Withdrawn.AddRange(WithdrawalDiagnostics.ListKeepers(report.View, report.Reach.Now).Select(node =>
            new WithdrawnSpace { NodeId = $"{node.Id}", NodeName = node.Name, Bytes = (ulong)node.WithdrawnBytes }));
        AddNetworkProblems(reply, report.Reach, only);
        return reply;
    }

    /// <summary>
    /// Rates one catalogued model, or the <paramref name="named"/> commits of it, and counts no other model's copies.
    /// Returns null if this node does not track the model.
    /// </summary>
    public async Task<V1.ModelHealth?> RateAsync(
        Hash256 model, ImmutableArray<ModelCommit> named, CancellationToken cancellation) =>
        await reports.ReadAsync(model, cancellation) is { } report
            ? DescribeModels(report, [model], named).Models.FirstOrDefault() : null;

    private async Task<Hash256[]> RequireCataloguedAsync(ResolvedName name, CancellationToken cancellation)
    {
        var entries = name.RequireEntries();
        var model = await lookup.DescribeAsync(entries[0].FirstCommit, cancellation);
        if (model.GetState() != ModelState.Active)
            throw CreateError(model.Name, UncataloguedModelMessages.FormatState(model));
        var view = await swarm.GetViewAsync(cancellation);
        if (name.NamedCommits.FirstOrDefault(commit => !ModelLookup.IsCatalogued(commit, view)) is { } local)
            throw CreateError(local.ShortName, ModelState.Local.ToName());
        return [.. entries.Select(entry => entry.ModelId).Order()];

        CommandException CreateError(string subject, string state) => new(
            ErrorCode.NoSuchModel,
            $"{subject} is not in the catalogue ({state}), so its copies are neither tracked nor repaired; " +
            $"`weightswarm show {ShellQuoting.Quote(name.Text)}` shows what this node has of it");
    }

    /// <summary>Narrows the view to some models, unless <paramref name="only"/> is null.</summary>
    private static PeerReachability Select(PeerReachability reach, Hash256[]? only) => only is null ? reach
        : reach.WithView(reach.View with { Models = [.. only.Select(reach.View.Find).OfType<ModelView>()] });

    private HealthReply DescribeNotJoined()
    {
        var status = swarm.Current ?? throw SwarmHandle.NoNetwork();
        var reply = new HealthReply { Basis = Basis, CutOff = status.Peers.IsEmpty };
        if (reply.CutOff) reply.Troubles.Add(DiagnosticMapper.Map(NetworkDiagnostics.CreateNotJoined(ports.Text)));
        return reply;
    }

    private HealthReply DescribeModels(ModelReportSnapshot report, Hash256[]? only, ImmutableArray<ModelCommit> named)
    {
        var (reach, view, now) = (report.Reach, report.View, report.Reach.Now);
        var lastDrills = testRestores.GetLatest().ToDictionary(d => d.Model);
        var lifetime = NodeLifetimeEstimate.FromRecord(store.Lifetimes.Load(daemon.StartedMs, now.UnixMs));
        var requested = Select(reach, only).View;
        var isEstimated = view.Policy.Timings == TimingProfile.Real;
        var reply = new HealthReply
        {
            Basis = Basis,
            Lifetime = isEstimated ? Map(lifetime) : new LifetimeInfo { Words = NoEstimate },
        };
        var audits = report.Audits.CreateEvaluator();
        var sharesSubnet = SharedSubnetCheck.Check(view, now, isFounder: false) is not null;
        var needed = reports.FindDependencies(report);
        var gettingRoom = ListBeneficiariesOfHostedModels(view);
        var moved = new Lazy<IReadOnlySet<Hash256>>(store.Membership.ListRecentlyMoved);
        var context = new AdviceContext(network.IsFounder, ports.Text, AdviceContext.Curates(report.Swarm, now));
        var verdicts = new ModelVerdictEvaluator(reach, context, id => moved.Value.Contains(id));
        var next = new NextReplicaTimeEstimator(view, now);
        var loss = isEstimated ? new ModelDurabilityEstimator(view, now, lifetime.Days, reach.Connectivity) : null;
        var ratings = ModelHealthReport.Enumerate(reach.WithView(requested), named);
        foreach (var (model, health) in requested.Models.Zip(ratings))
        {
            var verdict = verdicts.Decide(model, health);
            var info = Map(health, verdict, view, withChoices: only is not null);
            info.CommitNotes.AddRange(CommitMessages.Explain(reach, health));
            info.Verified = (uint)audits.CountMinVerified(model);
            info.Origin = OriginStatusMapper.Map(model, view.Policy);
            info.MakingRoom = model.Origin.HasVanished && health.Counted < health.Target
                && gettingRoom.Contains(health.Entry.ModelId);
            var failure = verdict.Failure;
            if (failure is { LacksPath: true }) info.StalledBy = UnreachableNodeFormatter.NoPath;
            else if (failure is { SharesDomain: true } && sharesSubnet)
                info.StalledBy = DiagnosticKinds.SharedSubnet.Name;
            // One copy may be under way although no node can take the one after it.
            var mayGrow = failure is null || (failure is { LacksPath: false } && !model.Claims.IsEmpty);
            if (health.WeightsRisk is not (ModelLossRisk.Safe or ModelLossRisk.Arriving) && mayGrow
                && next.Estimate(model) is { } copy && (failure is null || copy.IsRunning))
                info.NextCopy = CopyProgressFormatter.Map(copy, now);
            var dependencies =
                health.NamedCommit is { } commit ? needed.Map(commit.Related) : needed.MapCurrent(model.Entry);
            info.Needed.AddRange(dependencies.WithHub(hubs, info.Name));
            // The estimate is about the weights, so it would understate the risk of a commit with fewer copies.
            if (loss is not null && health.Risk is not (ModelLossRisk.Checking or ModelLossRisk.Arriving)
                && health.Risk == health.WeightsRisk)
                info.LossWithinAYear = loss.Compute(model);
            info.LastDrill = lastDrills.TryGetValue(health.Entry.ModelId, out var drill)
                ? RestoreHandler.MapTestRestore(drill) : null;
            reply.Models.Add(info);
        }
        return reply;
    }

    /// <summary>Adds the problems of the network that explain poor health.</summary>
    private void AddNetworkProblems(HealthReply reply, PeerReachability reach, Hash256[]? only)
    {
        var portAdvice = ports.Text;
        reply.CutOff = !reach.Connectivity.HasPeers && reach.View.Nodes.Keys.Any(node => node != reach.View.Self);
        if (reply.CutOff || new AlertEvaluator(reach).CheckIsolation() != AlertState.None)
            Add(NetworkDiagnostics.CreateIsolated(reach, portAdvice));
        else if (!reach.Others.Any() && portAdvice.Length > 0)
            Add(networkProblems.FindShortageOfNodes(reach));
        if (only is null || only.Any(reach.View.Unchecked.ContainsKey)) Add(checks.Note);
        Add(arrivals.Check(reach, only));
        Add(UnreachableHolderDiagnostics.Check(Select(reach, only), portAdvice));
        if (reply.Models.Count == 0 || reply.Models.Any(model => model.StalledBy == DiagnosticKinds.SharedSubnet.Name))
            Add(SharedSubnetCheck.Check(reach.View, reach.Now, network.IsFounder));

        void Add(Diagnostic? problem)
        {
            if (problem is not null) reply.Troubles.Add(DiagnosticMapper.Map(problem));
        }
    }

    /// <summary>Lists the models for which nodes have announced deletions of hosted models, rescues aside.</summary>
    private static HashSet<Hash256?> ListBeneficiariesOfHostedModels(SwarmView view) =>
    [
        .. view.Models.Where(model => view.Policy.RebalancesWhenFull && model.Origin.IsHosted)
            .SelectMany(model => model.Intents.Where(intent => view.Policy.RebalanceFloor <= model.Holders.Count(
                holder => holder.Node != intent.Ticket.Node && holder.Verified.Contains(intent.Slice))))
            .Select(intent => intent.Beneficiary),
    ];

    internal static V1.ModelHealth Map(ModelHealth health, ModelVerdict verdict, SwarmView view, bool withChoices)
    {
        var commit = health.NamedCommit ?? health.Entry.GetLatestCommit();
        return new()
        {
            Verdict = ModelVerdictMapper.Map(verdict, withChoices),
            WantedByNobody = verdict.Failure?.Text ?? "",
            HasSpareNode = verdict.HasSpareNode,
            Name = commit.Model,
            Revision = commit.Revision,
            Selection = view.Labels.GetSelection(health.Entry),
            IsCommit = health.NamedCommit is not null,
            Source = health.Entry.Source,
            InfoHashV2 = health.Entry.ModelId.ToString(),
            Bytes = (ulong)commit.Bytes,
            Slices = (uint)health.Entry.Slices,
            TargetCopies = (uint)health.Target,
            Counted = (uint)health.Counted,
            Leaving = (uint)health.Leaving,
            SurvivesLocationLoss = health.SurvivesLocationLoss(),
            Whole = (uint)health.Whole,
            Fetching = (uint)health.Fetching,
            Online = (uint)health.Online,
            Risk = health.Risk.ToName(),
            WeightsRisk = health.Risk == health.WeightsRisk ? "" : health.WeightsRisk.ToName(),
            UnreachableHolders = { health.Unreachable.Holders.Select(one => UnreachableNodeFormatter.Map(one, view)) },
            HolderConditions = { health.Conditions.Select(one => HolderConditionFormatter.Map(one, view)) },
            SlicesUnreachable = (uint)health.Unreachable.Slices,
            SlicesBelowTarget = (uint)health.SlicesBelowTarget,
            Missing = ModelMetadataReplyMapper.MapMissingFiles(health.Entry),
            Extent = ModelReplyMapper.FormatExtent(commit),
            Arriving = view.Find(health.Entry.ModelId) is { } model ? ModelReplyMapper.MapArrival(model) : null,
        };
    }

    private static LifetimeInfo Map(NodeLifetimeEstimate lifetime) => new()
    {
        Days = lifetime.Days,
        Measured = lifetime.IsMeasured,
        Nodes = (uint)lifetime.Record.Nodes,
        Departed = (uint)lifetime.Record.Departed,
        ObservedDays = lifetime.Record.Days,
        Words = lifetime.Describe(),
    };
}
