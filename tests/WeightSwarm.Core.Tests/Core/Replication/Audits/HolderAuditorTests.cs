using Google.Protobuf;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>
/// Tests what a complete core with drill timings believes about a holder (peer 2). The test acts as that holder, as a
/// reporter (peer 3) and as the driver.
/// </summary>
public sealed class HolderAuditorTests
{
    private const int Holder = 2, Reporter = 3;

    private static readonly TimingProfile _timings = TimingProfile.Drill;

    private readonly CoreRig _rig = new() { NeedsFirstAudits = true };
    private readonly CatalogueEntry _entry = TestRecords.EntryValue("org/model");
    private readonly SessionId[] _sessions;
    private readonly List<CoreOutput> _outputs = [];
    private Func<ReplicaKey, StorageChallengeOutcome> _answer = _ => StorageChallengeOutcome.Proven;
    private bool _canConnect = true, _holds, _reports, _fakesPause;
    private ulong _seq;

    public HolderAuditorTests()
    {
        _rig.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo(
            [(new System.Net.IPAddress([10, 0, 1, 1]), 7000, 7001)], "", "", false, "1", 1)));
        _rig.Handle(new CoreInput.RecordPublishRequested(TestRecords.Entry(TestRecords.Founder, "org/model")));
        _sessions = [_rig.OpenLink(Holder), _rig.OpenLink(Reporter)];
        Advance(_timings.StartupQuietMs + _timings.PlanMs);
    }

    private SwarmView View => _rig.Core.View!;

    private NodeView Node => View.Nodes[new SimKey(7, Holder).Id];

    private bool IsUnchecked => View.Models[0].Holders.Single().IsUnchecked;

    [Fact]
    public void NewHolding_IsUnchecked_UntilTheAuditThatTheNextTickSends()
    {
        Advertise();
        Assert.True(IsUnchecked);

        Advance(200);

        Assert.False(IsUnchecked);
        var report = Assert.Single(
            _outputs.OfType<CoreOutput.SaveRecordRequest>(), save => save.Record.Kind == RecordKind.AuditReport).Record;
        Assert.Equal(AuditReportCodec.PromptSubject, report.Subject);
        Assert.Single(AuditReportCodec.ListPasses(report, _timings));
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Offline)]
    [InlineData(StorageChallengeOutcome.Unknown)]
    public void HolderThatNeverAnswers_StaysUnchecked_WhateverOthersReport(StorageChallengeOutcome outcome)
    {
        (_answer, _reports) = (_ => outcome, true);
        Advertise();

        Advance(3 * _timings.AuditMs, () => Assert.True(IsUnchecked));

        Assert.NotNull(Node.Silence);
    }

    [Fact]
    public void HolderThatOnlyOthersCanAsk_CountsOnTheirReports_AndIsNotBlamed()
    {
        (_canConnect, _reports) = (false, true);
        Advertise();

        Advance(6 * _timings.AuditMs, () => Assert.Null(Node.Silence));

        Assert.False(IsUnchecked);
    }

    [Fact]
    public void HolderThatProvesOnlySomeSlices_IsSilent_UntilItProvesTheOneItWasAskedFor()
    {
        Advertise();
        Advance(_timings.PlanMs);
        _answer = copy => copy.Slice == 2 ? StorageChallengeOutcome.Unknown : StorageChallengeOutcome.Proven;

        Advance(3 * _timings.AuditMs);
        Assert.NotNull(Node.Silence);

        _answer = _ => StorageChallengeOutcome.Proven;
        Advance(_timings.AuditMs + _timings.PlanMs);
        Assert.Null(Node.Silence);
    }

    [Fact]
    public void HolderThatKeepsRedatingItsPause_IsBelievedOnlyOnce()
    {
        Advertise();
        Advance(_timings.PlanMs);
        (_answer, _fakesPause) = (_ => StorageChallengeOutcome.Unknown, true);

        Advance(2 * _timings.AuditMs + _timings.GraceMs + _timings.PlanMs);

        Assert.InRange(Node.GetPausedMs(_rig.Now), 1, 5_000);
        Assert.True(Node.GetAwayMs(_rig.Now) > _timings.GraceMs);
    }

    [Fact]
    public void OneLostAnswer_MakesNobodySilent()
    {
        Advertise();
        var losses = 1;
        _answer = _ => losses-- > 0 ? StorageChallengeOutcome.Offline : StorageChallengeOutcome.Proven;

        Advance(2 * _timings.AuditMs, () => Assert.Null(Node.Silence));

        Assert.False(IsUnchecked);
    }

    [Theory]
    [InlineData("0aff")]
    [InlineData("0a00")]
    public void InvalidPromptReport_IsForwardedAndIgnored(string body)
    {
        _canConnect = false;
        Advertise();
        var report = RecordEnvelopeCodec.Write(
            new SimKey(7, Reporter), TestRecords.Network, RecordKind.AuditReport, [.. AuditReportCodec.PromptSubject],
            ByteString.CopyFrom(Convert.FromHexString(body)), 1, _rig.Now.UnixMs, _timings.LeaseTtlMs);

        _rig.Frame(_sessions[1], CoreRig.Push(report));
        Advance(_timings.PlanMs);

        Assert.NotNull(_rig.Core.FindRecord(report.Key));
        Assert.True(IsUnchecked);
    }

    private void Advertise()
    {
        _holds = true;
        Renew();
    }

    private void Renew()
    {
        foreach (var peer in (int[])[Holder, Reporter])
            Push(peer, RecordKind.Node, [], new V1.Node
            {
                Endpoints = { new V1.Endpoint { Ip = ByteString.CopyFrom(10, 0, (byte)peer, 1), GossipPort = 7000 } },
                PausedSinceMs = peer == Holder && _fakesPause ? (ulong)_rig.Now.UnixMs : 0,
            });
        if (!_holds) return;
        var holding = new V1.Holding { Verified = ByteString.CopyFrom(SliceSet.All(_entry.Slices).ToBitmap()) };
        Push(Holder, RecordKind.Holding, _entry.ModelId.ToArray(), holding);
        if (!_reports) return;
        var copy = new ReplicaKey(new SimKey(7, Holder).Id, _entry.ModelId, 0);
        var report = AuditReportCodec.Write([(copy, _rig.Now.UnixMs)], _rig.Now.UnixMs, _timings);
        Push(Reporter, RecordKind.AuditReport, [], report);
    }

    private void Push(int peer, RecordKind kind, byte[] subject, IMessage body) =>
        _rig.Frame(_sessions[peer - Holder], CoreRig.Push(RecordEnvelopeCodec.Write(
            new SimKey(7, peer), TestRecords.Network, kind, subject, body,
            _seq = Math.Max(_seq + 1, (ulong)_rig.Now.UnixMs), _rig.Now.UnixMs, 30_000)));

    /// <summary>Advances time while the peers stay online, and runs a check after every tick.</summary>
    private void Advance(long ms, Action? check = null)
    {
        for (var passed = 0L; passed < ms; passed += 100)
        {
            if (passed % 5_000 == 0) Renew();
            var outputs = _rig.Ticks(100);
            _outputs.AddRange(outputs);
            foreach (var session in passed % 1_000 == 0 ? _sessions : []) _rig.ReportClock(session, _rig.Now.UnixMs);
            foreach (var request in outputs.OfType<CoreOutput.AuditChallengeRequest>())
            {
                var outcome = _canConnect ? _answer(request.Copy) : StorageChallengeOutcome.Offline;
                _rig.Handle(
                    new CoreInput.AuditEnded(request.Copy, request.Nonce, outcome, "") { WasSent = _canConnect });
            }
            check?.Invoke();
        }
    }
}
