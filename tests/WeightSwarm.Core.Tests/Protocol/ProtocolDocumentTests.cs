using System.Globalization;
using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.Tests.Protocol;

/// <summary>
/// Checks that docs/spec/protocol*.md cover everything in the code and quote its limits correctly.
/// </summary>
public sealed class ProtocolDocumentTests
{
    // Lines are joined so that line breaks do not matter.
    private static readonly string _text = string.Join(' ', RepositoryFiles.Below("docs", ".md")
        .Where(path => Path.GetFileName(path).StartsWith("protocol", StringComparison.Ordinal))
        .Order(StringComparer.Ordinal).SelectMany(RepositoryFiles.Lines));

    [Fact]
    public void Document_HasEveryFrame() => AssertHas(
        V1.Frame.Descriptor.Oneofs.Single().Fields.Select(field => $"`{field.Name}`"));

    [Fact]
    public void Document_HasEveryKindWithItsNumber() => AssertHas(
        Enum.GetValues<RecordKind>().Where(kind => kind != RecordKind.None).Select(kind => $"| {(int)kind} {kind} |"));

    [Fact]
    public void Document_HasEveryVerdictAndViolation() => AssertHas(
        Enum.GetNames<AddRecordResult>().Concat(Enum.GetNames<ProtocolViolation>()).Select(name => $"`{name}`"));

    [Fact]
    public void Document_HasEveryFieldOfTheBodies() => AssertHas(
        new[] { V1.Envelope.Descriptor, V1.Hello.Descriptor, V1.Reconcile.Descriptor, V1.Range.Descriptor,
            V1.Charter.Descriptor, V1.Curator.Descriptor, V1.Policy.Descriptor, V1.Holding.Descriptor,
            V1.Decline.Descriptor, V1.Renewal.Descriptor, V1.OriginReport.Descriptor,
            V1.Answer.Descriptor, V1.LeafProof.Descriptor }
            .SelectMany(type => type.Fields.InDeclarationOrder()).Select(field => field.Name)
            .Except(["key", "in_place", "author", "signature", "session"]).Select(name => $"`{name}`"));

    [Fact]
    public void Document_NamesEveryVectorFile() => AssertHas(
        RepositoryFiles.Below("docs/vectors", ".json").Select(path => $"`{Path.GetFileName(path)}`"));

    [Fact]
    public void Document_HasTheLimitsOfTheCode() => AssertHas(
    [
        $"| {FormatKib(GossipRateLimits.BulkFrameBytes)}; {FormatKib(GossipRateLimits.FrameBytes)}; "
            + $"{FormatKib(GossipRateLimits.BulkFrameBytes)} |",
        $"| {FormatKib(RecordEnvelopeCodec.MaxBytes)}; {RecordEnvelopeCodec.MaxSubjectBytes}; " +
        $"{RecordEnvelopeCodec.MaxAuthorBytes}; " +
        "128 |",
        $"| {FormatNumber(ReconcileLimits.MaxMessageBytes)}; {FormatNumber(ReconcileLimits.MaxRanges)}; " +
        $"{FormatNumber(ReconcileLimits.MaxListedIds)} |",
        $"| {ReconcileLimits.MaxRounds}; {FormatNumber(ReconcileLimits.MaxPushPerStep)} |",
        $"| {RecordBodyCodec.MaxCurators}; {CatalogueProposal.MaxPerProposer}; 4 |",
        $"| {FormatNumber(LeaseRenewalCodec.MaxListed)}; {LeaseRenewalCodec.MaxPages} |",
        $"at most {ModelDeclineRule.MaxRules} rules, {FormatNumber(ModelDeclineRule.MaxBytes)}",
        $"| {Manifest.MaxBytes >> 20} MiB; {FormatNumber(Metainfo.MaxFiles)}; {FormatNumber(SliceLayout.MaxSlices)}; " +
        "2^50 |",
        $"| {ChallengeLeafSelector.MaxLeaves}; 8 |",
        $"| {FormatNumber(SliceProgressMap.MaxParts)} |",
        $"| 6; 12; 24; {MonitoringNodeSelector.PerNode} |",
        $"| {TimingProfile.Real.ClockSkewMs / 60_000} min ({TimingProfile.Drill.ClockSkewMs / 1000} s) |",
    ]);

    private static string FormatKib(int bytes) => $"{bytes >> 10} KiB";

    private static string FormatNumber(int number) => number.ToString("N0", CultureInfo.InvariantCulture);

    private static void AssertHas(IEnumerable<string> words) =>
        Assert.All(words, word => Assert.Contains(word, _text, StringComparison.Ordinal));
}
