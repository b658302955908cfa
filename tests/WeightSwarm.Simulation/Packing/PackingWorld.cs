using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Simulation.Churn;

namespace WeightSwarm.Simulation.Packing;

/// <summary>
/// Fills a <see cref="PackingNetwork"/>. Every node runs the daemon's planner and release rule, on one view that has
/// every record at once. Uplinks carry 100 Mbit/s. To save time, a node plans only when its plan calls for it, or at
/// the first step after a change.
/// </summary>
internal sealed class PackingWorld
{
    private const long QuietMs = 4 * ChurnSettings.Day, MaxMs = 90 * ChurnSettings.Day, BytesPerMs = 12_500;
    private const long EpochMs = 1_800_000_000_000;
    private const int MaxIdlePasses = 4;

    private static readonly ReleaseConditions _conditions = new(null, false, false, Neighbours: 6);

    private readonly PackingNetwork _network;
    private readonly PackingNode[] _nodes;
    private readonly Dictionary<Hash256, ModelState> _models = [];
    private readonly PriorityQueue<Action, (long Ms, long Number)> _events = new();
    private SwarmView _view;
    private long _nowMs, _scheduled, _changedMs, _activeMs;

    private sealed class ModelState(PackingModel model)
    {
        public PackingModel Model => model;
        public SortedDictionary<int, SliceSet> Holders { get; } = [];
        public List<Fetch> Fetches { get; } = [];
        /// <summary>The latest fulfilled claim of each node, which stays in the view until it expires.</summary>
        public SortedDictionary<int, (FetchClaim Claim, long ExpiresMs)> Fulfilled { get; } = [];
        public SortedDictionary<(int Slice, int Node), AnnouncedRelease> Intents { get; } = [];
        public ModelView? View { get; set; }
    }

    private sealed record Fetch(int Node, ReplicationPlanStep Step, long StartedMs, long EndsMs);

    public PackingWorld(PackingNetwork network, ulong seed)
    {
        _network = network;
        _nodes = [.. network.Machines.Select((machine, number) => new PackingNode(seed, number, machine, Now))];
        _view = new SwarmView
        {
            Version = 0,
            Self = default,
            Policy = network.Policy,
            EpochSalt = ChurnCatalogue.Salt,
            Nodes = ImmutableSortedDictionary<NodeId, NodeView>.Empty,
            Models = [],
        };
    }

    public long FetchedBytes { get; private set; }

    private Instant Now => new(_nowMs, EpochMs + _nowMs);

    /// <summary>Runs until nothing has been fetched or released for four days; false if that takes 90 days.</summary>
    public bool RunUntilQuiet()
    {
        Schedule(0, Step);
        while (_events.TryDequeue(out var action, out var at) && at.Ms < MaxMs)
        {
            if (at.Ms > Math.Max(_activeMs, PackingNetwork.ArrivalsMs) + QuietMs) return true;
            _nowMs = at.Ms;
            action();
        }
        return false;
    }

    /// <summary>Returns the number of replicas of each of a model's slices.</summary>
    public int[] CountReplicas(CatalogueEntry entry) => [.. Enumerable.Range(0, entry.Slices)
        .Select(slice => _models[entry.ModelId].Holders.Values.Count(held => held.Contains(slice)))];

    private void Schedule(long ms, Action action) => _events.Enqueue(action, (ms, _scheduled++));

    private void Step()
    {
        Schedule(_nowMs + _network.StepMs, Step);
        foreach (var model in _network.Models.Where(model => model.AddedMs == _nowMs)) Add(model);
        for (var node = 0; node < _nodes.Length; node++) UpdatePresence(node);
        var hasChanged = _changedMs >= _nowMs - _network.StepMs;
        for (var node = 0; node < _nodes.Length; node++)
        {
            var isWaiting = _nodes[node].IdlePasses >= MaxIdlePasses || _nodes[node].Releases.NeedsPlanning;
            _nodes[node].IdlePasses = 0;
            if (hasChanged || isWaiting) Wake(node, _nowMs + 1 + node * _network.Policy.Timings.PlanMs / _nodes.Length);
        }
    }

    private void Add(PackingModel model)
    {
        var all = SliceSet.All(model.Entry.Slices);
        _models[model.Entry.ModelId] = new ModelState(model) { Holders = { [model.Owner] = all } };
        _nodes[model.Owner].Replication.AddHeldSlices(model.Entry.ModelId, all, inPlace: true);
        _changedMs = _nowMs;
    }

    private void UpdatePresence(int number)
    {
        var node = _nodes[number];
        if (node.Machine.JoinsMs > _nowMs) return;
        var isOn = !node.Machine.IsAsleep(_nowMs);
        if (_view.Nodes.ContainsKey(node.Id) && node.IsOn == isOn) return;
        (node.IsOn, _changedMs) = (isOn, _nowMs);
        _view = _view with
        {
            Nodes = _view.Nodes.SetItem(node.Id, new NodeView
            {
                Id = node.Id,
                DonatedBytes = node.Machine.DonatedBytes,
                FreeBytes = AdvertisedDiskSizeRounder.Quantise(node.FreeBytes),
                AbsentSinceMs = node.IsOn ? null : _nowMs,
                UsualAbsenceMs = node.Machine.SleepsMs == 0 ? 0 : _network.Policy.Timings.GraceMs,
            }),
        };
        if (node.IsOn) return;
        foreach (var model in _models.Values)
            foreach (var fetch in model.Fetches.FindAll(fetch => fetch.Node == number))
                Fail(model, fetch);
    }

    private void Wake(int node, long ms)
    {
        if (!_nodes[node].IsOn || ms >= _nodes[node].NextPassMs) return;
        _nodes[node].NextPassMs = ms;
        Schedule(ms, () => { if (_nodes[node].NextPassMs == ms) RunPass(node); });
    }

    private void RunPass(int number)
    {
        var (node, timings) = (_nodes[number], _network.Policy.Timings);
        node.NextPassMs = long.MaxValue;
        if (!node.IsOn) return;
        node.IdlePasses++;
        node.SetClock(Now);
        foreach (var (model, slices) in node.Replication.FetchingSlices)
            node.Replication.OnProgress(
                new CoreInput.SliceFetchProgressed(model, slices.Slices.First(), 0, SliceProgressMap.Empty)
                {
                    ReceivedBytes = _nowMs,
                },
                timings, Now);
        node.Replication.OnFreeSpaceChanged(new(node.FreeBytes, node.FreeBytes, node.Machine.DonatedBytes));
        var view = BuildView(node);
        node.Replication.RunPlanner(view, quiet: false, Now);
        node.Releases.Plan(view, _conditions, Now);
        node.Releases.Update(view, _conditions, planned: true, Now);
        while (node.DrainOutputs() is { Count: > 0 } outputs)
            foreach (var output in outputs)
                Carry(number, output, view);
        ScheduleNextPass(number);
    }

    private void ScheduleNextPass(int number)
    {
        var (node, timings) = (_nodes[number], _network.Policy.Timings);
        if (node.IdlePasses >= MaxIdlePasses) return;
        // A wait of exactly one pass has no due time: it ends with a fetch or a reservation.
        foreach (var step in node.Replication.Plan.Steps)
            if (step.Action == ReplicationPlanAction.Wait && step.DueInMs != timings.PlanMs)
                Wake(number, _nowMs + Math.Max(step.DueInMs, timings.LastCopy.StepMs / 2));
        if (node.Releases.NeedsPlanning && node.IdlePasses < 2)
            Wake(number, _nowMs + timings.ReleaseWaitMs + timings.ReleaseStepMs);
    }

    private void Carry(int node, CoreOutput output, SwarmView view)
    {
        switch (output)
        {
            case CoreOutput.StartFetchRequest start: StartFetch(node, _models[start.Model], start.Slice); break;
            case CoreOutput.StopFetchRequest stop:
                var model = _models[stop.Model];
                Abandon(model, model.Fetches.Single(fetch => (fetch.Node, fetch.Step.Slice) == (node, stop.Slice)));
                break;
            case CoreOutput.PossessionChallengeRequest challenge: Answer(node, challenge, view); break;
            case CoreOutput.TrashSliceRequest trash: Release(node, _models[trash.Model], trash.Slice); break;
            case CoreOutput.SaveRecordRequest { Record: { Kind: RecordKind.ReleaseIntent } intent }:
                RecordIntent(node, intent);
                break;
        }
    }

    private void StartFetch(int node, ModelState model, int slice)
    {
        var step = _nodes[node].Replication.Plan.Steps
            .First(step => step.Model == model.Model.Entry.ModelId && step.Slice == slice);
        var source = ListSources(model, slice).MinBy(source => source.UplinkBusyUntilMs)!;
        source.UplinkBusyUntilMs = Math.Max(source.UplinkBusyUntilMs, _nowMs) + step.Bytes / BytesPerMs;
        var fetch = new Fetch(node, step, _nowMs, source.UplinkBusyUntilMs);
        model.Fetches.Add(fetch);
        OnChanged(node, model, -step.Bytes);
        Schedule(fetch.EndsMs, () => FinishFetch(model, fetch));
    }

    private IEnumerable<PackingNode> ListSources(ModelState model, int slice) => model.Holders
        .Where(holder => holder.Value.Contains(slice)).Select(holder => _nodes[holder.Key]).Where(node => node.IsOn);

    private void FinishFetch(ModelState model, Fetch fetch)
    {
        if (!model.Fetches.Contains(fetch)) return;
        var (step, timings) = (fetch.Step, _network.Policy.Timings);
        Wake(fetch.Node, _nowMs + 1);
        if (!ListSources(model, step.Slice).Any())
        {
            Fail(model, fetch);
            return;
        }
        model.Fetches.Remove(fetch);
        model.Fulfilled[fetch.Node] = (ToClaim(fetch), _nowMs + timings.GetFetchDelays(step.Urgency).ClaimTtlMs);
        model.Holders[fetch.Node] = model.Holders.GetValueOrDefault(fetch.Node, SliceSet.Empty).With(step.Slice);
        _nodes[fetch.Node].Replication.OnSliceVerified(step.Model, step.Slice, timings, Now);
        FetchedBytes += step.Bytes;
        OnChanged(fetch.Node, model, 0);
    }

    private void Fail(ModelState model, Fetch fetch)
    {
        _nodes[fetch.Node].Replication.OnFetchFailed(fetch.Step.Model, fetch.Step.Slice, _network.Policy.Timings, Now);
        Abandon(model, fetch);
    }

    private void Abandon(ModelState model, Fetch fetch)
    {
        model.Fetches.Remove(fetch);
        OnChanged(fetch.Node, model, fetch.Step.Bytes);
    }

    private void Answer(int node, CoreOutput.PossessionChallengeRequest challenge, SwarmView view)
    {
        var holder = ListSources(_models[challenge.Model], challenge.Slice)
            .FirstOrDefault(source => source.Id == challenge.Holder);
        _nodes[node].IdlePasses = 0;
        _nodes[node].Releases.OnProofReceived(
            new CoreInput.PossessionChallengeEnded(
                challenge.Holder, challenge.Model, challenge.Slice, challenge.Nonce,
                holder is null ? StorageChallengeOutcome.Offline : StorageChallengeOutcome.Proven,
                holder?.Releases.GetTicketMs(challenge.Model, challenge.Slice) ?? 0),
            view, _conditions, Now);
    }

    private void RecordIntent(int node, Record record)
    {
        var (body, model) = (RecordBodyCodec.ReadReleaseIntent(record), _models[RecordBodyCodec.GetModel(record)]);
        var slice = RecordBodyCodec.GetSlice(record);
        model.View = null;
        if (body.Cancelled) model.Intents.Remove((slice, node));
        else
            model.Intents[(slice, node)] = new AnnouncedRelease(slice, new((long)body.TicketMs, _nodes[node].Id))
            {
                Beneficiary = body.Beneficiary.IsEmpty ? null : new Hash256(body.Beneficiary.Span),
            };
        _nodes[node].IdlePasses = 0;
    }

    private void Release(int node, ModelState model, int slice)
    {
        model.Holders[node] = model.Holders[node].Without(slice);
        OnChanged(node, model, model.Model.Entry.GetSliceBytes(slice));
        Wake(node, _nowMs + _network.Policy.Timings.PlanMs);
    }

    private void OnChanged(int number, ModelState model, long freedBytes)
    {
        var node = _nodes[number];
        (model.View, node.IdlePasses, _changedMs, _activeMs) = (null, 0, _nowMs, _nowMs);
        node.FreeBytes += freedBytes;
        var published = _view.Nodes[node.Id] with { FreeBytes = AdvertisedDiskSizeRounder.Quantise(node.FreeBytes) };
        _view = _view with { Nodes = _view.Nodes.SetItem(node.Id, published) };
    }

    private SwarmView BuildView(PackingNode node) => _view with
    {
        Self = node.Id,
        Models = [.. _models.Values.Select(BuildModel).OrderBy(model => model.Entry.ModelId)],
    };

    private ModelView BuildModel(ModelState model)
    {
        if (model.View is { Claims: [], Intents: [] } unchanged) return unchanged;
        var claims = model.Fulfilled.Values.Where(known => known.ExpiresMs >= _nowMs).Select(known => known.Claim)
            .Concat(model.Fetches.Select(ToClaim));
        var intents = model.Intents.Values
            .Where(intent => intent.Ticket.IssuedMs + _network.Policy.Timings.IntentTtlMs >= Now.UnixMs);
        var holders = model.Holders.Select(holder => new ModelSlicesOnNode(
            _nodes[holder.Key].Id, holder.Value, SliceSet.Empty, InPlace: holder.Key == model.Model.Owner));
        return model.View = new ModelView(
            model.Model.Entry, [.. holders.OrderBy(holder => holder.Node)],
            [.. claims.OrderBy(claim => (claim.Slice, claim.Node))])
        {
            Intents = [.. intents.OrderBy(intent => (intent.Slice, intent.Ticket.Node))],
            AddedMs = EpochMs + model.Model.AddedMs,
            ChangedMs = EpochMs + model.Model.AddedMs,
        };
    }

    private FetchClaim ToClaim(Fetch fetch) => new(
        _nodes[fetch.Node].Id, fetch.Step.Slice, fetch.Step.Score,
        (int)(100 * (_nowMs - fetch.StartedMs) / Math.Max(1, fetch.EndsMs - fetch.StartedMs)), _nowMs)
    {
        // Slices are larger than in a real network, and must not become overdue because of that.
        StartedMs = Math.Max(fetch.StartedMs, _nowMs - _network.Policy.Timings.LastCopy.MaxFetchMs),
    };
}
