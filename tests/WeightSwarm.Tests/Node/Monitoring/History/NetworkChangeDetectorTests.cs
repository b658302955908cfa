using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.History;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Monitoring.History;

public sealed class NetworkChangeDetectorTests : IDisposable
{
    private const long Minute = 60_000, Hour = 60 * Minute;

    private readonly TempFolder _folder = new();
    private readonly List<NodeId> _departed = [];
    private NodeStore _store;
    private NetworkChangeDetector _detector;
    private Instant _now = SwarmFixture.Now;
    private long _awakeSinceMs = SwarmFixture.NowMs;

    public NetworkChangeDetectorTests()
    {
        _store = StoreFiles.Open(_folder);
        _detector = new(_store.History);
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void ArrivingModel_IsNotRecordedAsLost()
    {
        var whole = CreateView(0);
        var model = whole.Models[0] with { Entry = whole.Models[0].Entry with { IsArriving = true, Origin = "h" } };

        Assert.Equal("added", Watch(whole with { Models = [model] }));
        Assert.Equal("", Watch(whole with { Models = [model with { Holders = [] }] }));
        Assert.Equal("lost", Watch(whole with { Models = [whole.Models[0] with { Holders = [] }] }));
    }

    [Fact]
    public void LifeOfAModel_IsRecordedOnce_AcrossRestarts()
    {
        Assert.Equal("added", Watch(CreateView(0)));
        Assert.Equal("joined copied", Watch(CreateView(0, 1)));
        Restart(Hour);
        Assert.Equal("", Watch(CreateView(0, 1)));
        Assert.Equal("degraded left", Watch(CreateView(0)));
        Restart(Hour);
        Assert.Equal("joined repaired", Watch(CreateView(0, 2)));
        Assert.Equal("withdrawn", Watch(CreateView(0, 2) with { Models = [] }));
        Restart(Hour);
        Assert.Equal("", Watch(CreateView(0, 2) with { Models = [] }));
        Assert.Equal("added", Watch(CreateView(0, 2)));
    }

    [Fact]
    public void JoiningANetwork_DatesItsModels_AndFindsNothingElseNew()
    {
        Assert.Equal("added", Watch(CreateView(0), minutes: 1));
        Assert.Equal("", Watch(CreateView(0, 1, 2)));
        Assert.Equal(1000UL, _store.History.List()[0].AtMs);
    }

    [Fact]
    public void OwnSleep_WithExpiredRecords_InventsNothing()
    {
        Watch(CreateView(0, 1, 2));
        Sleep(200 * Hour);
        Assert.Equal("", Watch(CreateView(0), minutes: 300, hasPeers: false));
        Assert.Equal("", Watch(CreateView(0), minutes: 2));
        Assert.Equal("", Watch(CreateView(0, 1, 2)));
    }

    [Fact]
    public void OfflineMember_ReturnsOnlyWhenHeard()
    {
        var view = CreateView(0, 1, 2);
        Watch(view);
        Assert.Equal("", Watch(Silence(view, usualMs: 9 * Hour), minutes: 480));
        Assert.Equal("", Watch(Silence(view), hasPeers: false));
        Assert.Equal("offline", Watch(Silence(view)));
        Restart(Hour);
        Assert.Equal("", Watch(view, hasPeers: false));
        Assert.Equal("", Watch(Silence(view)));
        Assert.Equal("returned", Watch(view));
    }

    [Fact]
    public void VanishedOrigin_IsNotRepeated_WhenItsReportsLapse()
    {
        var view = CreateView(0, 1);
        Watch(view);
        Assert.Equal("origin-vanished", Watch(Report(OriginStatus.Gone)));
        Assert.Equal("", Watch(view) + Watch(Report(OriginStatus.Gone)));
        Assert.Equal("origin-returned", Watch(Report(OriginStatus.There)));

        SwarmView Report(OriginStatus status)
        {
            var verdict = OriginAvailabilityVerdict.FromReports(
                default, [new(default, new(status, "", 5, 5))], TimingProfile.Real);
            return view with { Models = [view.Models[0] with { Origin = verdict }] };
        }
    }

    [Fact]
    public void MemberThatDisappears_LeftOnPurpose_OnlyIfItSaidSo()
    {
        Watch(CreateView(0, 1, 2));
        _departed.Add(SwarmFixture.Id(2));
        Assert.Contains("left", Watch(CreateView(0, 1)), StringComparison.Ordinal);
        Assert.Contains("left", Watch(CreateView(0)), StringComparison.Ordinal);

        Assert.Equal(
            ["left the network", "has been offline for too long, or has left"],
            _store.History.List().Where(item => item.Kind == "left").Select(item => item.Text));
    }

    [Fact]
    public void TargetOfAModel_IsRecordedWhenItChanges_ButNotAfterAnUpgrade()
    {
        Assert.Equal("added", Watch(WithTarget(2)));
        var id = $"{CreateView(0).Models[0].Entry.ModelId}";
        var older = _store.History.States[id].Clone();
        older.ClearTarget();
        _store.History.Add([], _store.History.States.SetItem(id, older));
        Assert.Equal("", Watch(WithTarget(2)));
        Assert.Equal("target target", $"{Watch(WithTarget(4))} {Watch(WithTarget(0))}");

        static SwarmView WithTarget(int copies)
        {
            var view = CreateView(0);
            var entry = view.Models[0].Entry with { Copies = copies };
            return view with { Models = [view.Models[0] with { Entry = entry }] };
        }
    }

    private static SwarmView CreateView(params int[] holders)
    {
        var fixture = new SwarmFixture().WithCopies(3, timings: TimingProfile.Real).With(SwarmFixture.Model(0, 2));
        foreach (var node in holders) fixture.Node(node).Holds(node, 0, 1);
        var view = fixture.SeenBy(0);
        return view with { Models = [view.Models[0] with { AddedMs = 1000 }] };
    }

    private SwarmView Silence(SwarmView view, long usualMs = 0)
    {
        var node = view.Nodes[SwarmFixture.Id(1)] with { AbsentSinceMs = _now.MonotonicMs, UsualAbsenceMs = usualMs };
        return view with { Nodes = view.Nodes.SetItem(node.Id, node) };
    }

    private void Sleep(long ms)
    {
        _now = new(_now.MonotonicMs + ms, _now.UnixMs + ms);
        _awakeSinceMs = _now.MonotonicMs;
    }

    private void Restart(long afterMs)
    {
        _store.Dispose();
        _store = StoreFiles.Open(_folder);
        _detector = new(_store.History);
        Sleep(afterMs);
    }

    /// <summary>Observes a view every minute, and returns the kinds of the new events.</summary>
    private string Watch(SwarmView view, int minutes = 20, bool hasPeers = true)
    {
        var before = _store.History.List().Count;
        for (var minute = 0; minute < minutes; minute++)
        {
            _now = new(_now.MonotonicMs + Minute, _now.UnixMs + Minute);
            var reach = new PeerReachability(view, PeerReachability.FromView(view, _now).Connectivity, _now)
            {
                AwakeMs = _now.MonotonicMs - _awakeSinceMs,
            };
            var unheard = view.Nodes.Values.ToDictionary(
                node => node.Id, node => node.AbsentSinceMs ?? (hasPeers ? _now.MonotonicMs : _awakeSinceMs));
            _detector.Observe(new("network", reach, ModelHealthReport.Compute(reach), hasPeers, unheard, _ => "")
            { Departed = _departed });
            _store.History.Save();
        }

        return string.Join(' ', _store.History.List().Skip(before).Select(item => item.Kind));
    }
}
