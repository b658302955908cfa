using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Replication.Planning;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Protocol.Records;

public sealed class AuditReportCodecTests
{
    private static readonly TimingProfile _timings = TimingProfile.Drill;
    private static readonly CatalogueEntry _model = SwarmFixture.Model(0, 40);

    private readonly AuditTracker _tracker = new();

    private static ReplicaKey Copy(int holder, int slice) => new(SwarmFixture.Id(holder), _model.ModelId, slice);

    private void Pass(ReplicaKey copy, long agoMs) => _tracker.RecordOutcome(
        copy, StorageChallengeOutcome.Proven, 1,
        new AuditVerdictContext(SwarmFixture.Now.UnixMs - agoMs, true, 0, false), _timings);

    private Record CreateReport(int author = 9) => RecordEnvelopeCodec.Write(
        new SimKey(7, author), TestRecords.Network, RecordKind.AuditReport, [],
        AuditReportCodec.Write(_tracker.Copies, SwarmFixture.Now.UnixMs, _timings), 1, SwarmFixture.Now.UnixMs, 20_000);

    [Fact]
    public void Write_PassesInTheWindow_RoundTripToAnEighthOfAPeriod()
    {
        Pass(Copy(2, 0), 0);
        Pass(Copy(2, 33), 100);
        Pass(Copy(3, 0), _timings.AuditMs);
        Pass(Copy(4, 0), AuditReportCodec.GetWindowMs(_timings));
        var report = CreateReport();
        var part = _timings.AuditMs / AuditReportCodec.PartsPerPeriod;
        Assert.Equal(SwarmFixture.Now.UnixMs - part, AuditReportCodec.GetPassedMs(report, Copy(2, 0), _timings));
        Assert.Equal(SwarmFixture.Now.UnixMs - part, AuditReportCodec.GetPassedMs(report, Copy(2, 33), _timings));
        Assert.Equal(
            SwarmFixture.Now.UnixMs - _timings.AuditMs - part,
            AuditReportCodec.GetPassedMs(report, Copy(3, 0), _timings));
        // A pass too old to report, then a slice, a holder and a model with no passed audit.
        Assert.Equal(0, AuditReportCodec.GetPassedMs(report, Copy(4, 0), _timings));
        Assert.Equal(0, AuditReportCodec.GetPassedMs(report, Copy(2, 1), _timings));
        Assert.Equal(0, AuditReportCodec.GetPassedMs(report, Copy(5, 0), _timings));
        Assert.Equal(0, AuditReportCodec.GetPassedMs(
            report, Copy(2, 0) with { Model = SwarmFixture.Model(1, 1).ModelId }, _timings));
        Assert.True(RecordBodyCodec.IsWellFormed(report));
    }

    [Fact]
    public void Write_CopyThatFailedLater_IsOmitted()
    {
        Pass(Copy(2, 0), 0);
        _tracker.RecordOutcome(
            Copy(2, 0), StorageChallengeOutcome.Failed, 1,
            new AuditVerdictContext(SwarmFixture.Now.UnixMs, true, 0, false), _timings);
        Pass(Copy(2, 1), 0);
        Assert.Equal(0, AuditReportCodec.GetPassedMs(CreateReport(), Copy(2, 0), _timings));
        Assert.True(AuditReportCodec.GetPassedMs(CreateReport(), Copy(2, 1), _timings) > 0);
    }

    [Fact]
    public void Write_PassesOfLargeModels_FitAnEnvelope()
    {
        for (var holder = 0; holder < AuditReportCodec.MaxPasses; holder++) Pass(Copy(holder, 600), 0);
        var report = CreateReport();
        Assert.InRange(report.Bytes.Length, 15_000, RecordEnvelopeCodec.MaxBytes);
        Assert.True(AuditReportCodec.IsAtLimit(report));
    }

    /// <summary>
    /// Each of 200 nodes stores 4 TiB, in 128 models of 1 to 63 slices. One auditor's share is a 200th.
    /// </summary>
    [Fact]
    public void Write_ShareOfALargeNetwork_HasEveryHoldingWhoseFirstSliceItAudited()
    {
        const ulong Seed = 1;
        var random = new SplitMix64(Seed);
        var models = Enumerable.Range(0, 128).Select(model => SwarmFixture.Model(model, 1 + model % 63)).ToList();
        for (var holder = 0; holder < 200; holder++)
            foreach (var model in models)
                for (var slice = 0; slice < model.Slices; slice++)
                    // A report covers a day and a half.
                    if (random.NextBelow(400) < 3)
                        Pass(new(SwarmFixture.Id(holder), model.ModelId, slice), random.NextBelow(_timings.AuditMs));

        var report = CreateReport();

        Assert.True(AuditReportCodec.IsAtLimit(report) && report.Bytes.Length <= RecordEnvelopeCodec.MaxBytes);
        Assert.All(
            _tracker.Copies.Keys.Where(copy => copy.Slice == 0),
            copy => Assert.True(AuditReportCodec.GetPassedMs(report, copy, _timings) > 0, $"seed {Seed}"));
    }

    [Fact]
    public void Write_TooManyPasses_KeepsTheLowestSlicesAndFitsAnEnvelope()
    {
        for (var holder = 0; holder < 2_000; holder++) Pass(Copy(holder, holder % 40), 7 * holder);
        var report = CreateReport();
        Assert.InRange(report.Bytes.Length, 8_000, RecordEnvelopeCodec.MaxBytes);
        Assert.True(AuditReportCodec.GetPassedMs(report, Copy(1, 1), _timings) > 0);
        Assert.Equal(0, AuditReportCodec.GetPassedMs(report, Copy(1_999, 1_999 % 40), _timings));
        Assert.True(RecordBodyCodec.IsWellFormed(report));
    }

    [Fact]
    public void IsWellFormed_BodyOverTheLimits_IsFalse()
    {
        static bool IsWellFormed(params V1.AuditPass[] passes)
        {
            var body = new V1.AuditReport();
            body.Passes.AddRange(passes);
            return RecordBodyCodec.IsWellFormed(RecordEnvelopeCodec.Write(
                TestRecords.Alice, TestRecords.Network, RecordKind.AuditReport, [], body, 1, SwarmFixture.Now.UnixMs,
                20_000));
        }

        static V1.AuditPass Pass(int bytes, uint ago = 0) =>
            new() { Copy = 1, Slices = ByteString.CopyFrom(new byte[bytes]), Ago = ago };

        Assert.True(IsWellFormed(Pass(512, 1024)));
        Assert.False(IsWellFormed(Pass(0)));
        Assert.False(IsWellFormed(Pass(513)));
        Assert.False(IsWellFormed(Pass(1, 1025)));
        Assert.False(IsWellFormed([.. Enumerable.Repeat(Pass(1), AuditReportCodec.MaxPasses + 1)]));
    }
}
