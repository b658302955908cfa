using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.Tests.Protocol;

/// <summary>Checks that every published test vector is covered by a test.</summary>
public sealed class VectorCoverageTests
{
    /// <summary>Maps each section of each vector file to the test that reads it.</summary>
    private static readonly Dictionary<string, string> _readBy = new()
    {
        ["audits/answers"] = nameof(AuditVectorTests.AnswerSignaturesAndVerdicts_MatchVectors),
        ["audits/draws"] = nameof(AuditVectorTests.LeafDraws_MatchVectors),
        ["audits/duties"] = nameof(AuditVectorTests.AuditAssignments_MatchVectors),
        ["audits/members"] = nameof(AuditVectorTests.AuditAssignments_MatchVectors),
        ["audits/model"] = nameof(AuditVectorTests.LeafDraws_MatchVectors),
        ["audits/nonce"] = nameof(AuditVectorTests.LeafDraws_MatchVectors),
        ["catalogue-records/accepted"] = nameof(RecordVectorTests.AcceptedRecords_OfferedInOrder_AreStoredUnchanged),
        ["catalogue-records/now_ms"] = nameof(RecordVectorTests.AcceptedRecords_OfferedInOrder_AreStoredUnchanged),
        ["commits/files"] = nameof(CommitVectorTests.CommitProof_YieldsTheFilesInTheVector),
        ["commits/manifest"] = nameof(CommitVectorTests.CommitProof_YieldsTheFilesInTheVector),
        ["commits/proof"] = nameof(CommitVectorTests.CommitProof_YieldsTheFilesInTheVector),
        ["commits/proof_hash"] = nameof(CommitVectorTests.CommitProof_YieldsTheFilesInTheVector),
        ["commits/revision"] = nameof(CommitVectorTests.CommitProof_YieldsTheFilesInTheVector),
        ["frames/frames"] = nameof(FrameVectorTests.FrameEncodings_MatchVectors),
        ["frames/short_id"] = nameof(FrameVectorTests.ShortId_IsTheFirstEightBytesAsABigEndianNumber),
        ["keys/base32"] = nameof(KeyVectorTests.Base32_MatchesVectorsForEachLength),
        ["keys/invites"] = nameof(KeyVectorTests.Invites_RoundTrip),
        ["keys/keys"] = nameof(KeyVectorTests.NodeIds_MatchVectors),
        ["keys/network"] = nameof(KeyVectorTests.Network_IsTheFoundersId),
        ["leases/steps"] = nameof(LeaseVectorTests.VerdictsAndLiveRecords_MatchVectorsAtEachStep),
        ["models/files"] = nameof(ModelVectorTests.FileHashesAndTrees_MatchVectors),
        ["models/info_hash_v1"] = nameof(ModelVectorTests.TorrentHashes_MatchVectors),
        ["models/info_hash_v2"] = nameof(ModelVectorTests.TorrentHashes_MatchVectors),
        ["models/manifest"] = nameof(ModelVectorTests.ManifestBytes_MatchVector),
        ["models/manifest_hash"] = nameof(ModelVectorTests.ManifestBytes_MatchVector),
        ["models/metainfo_bytes"] = nameof(ModelVectorTests.TorrentHashes_MatchVectors),
        ["models/metainfo_hash"] = nameof(ModelVectorTests.TorrentHashes_MatchVectors),
        ["models/name"] = nameof(ModelVectorTests.TorrentHashes_MatchVectors),
        ["models/piece_length"] = nameof(ModelVectorTests.FileHashesAndTrees_MatchVectors),
        ["models/pieces_per_slice"] = nameof(ModelVectorTests.SliceLeaves_MatchVectors),
        ["models/proofs"] = nameof(ModelVectorTests.ProofUncles_MatchVectors),
        ["models/slice_leaves"] = nameof(ModelVectorTests.SliceLeaves_MatchVectors),
        ["models/slices"] = nameof(ModelVectorTests.SliceLeaves_MatchVectors),
        ["node-records/accepted"] = nameof(RecordVectorTests.AcceptedRecords_OfferedInOrder_AreStoredUnchanged),
        ["node-records/now_ms"] = nameof(RecordVectorTests.AcceptedRecords_OfferedInOrder_AreStoredUnchanged),
        ["progress/answers"] = nameof(ProgressVectorTests.AnswerSignaturesAndVerdicts_MatchVectors),
        ["progress/draws"] = nameof(ProgressVectorTests.LeafDraws_MatchVectors),
        ["progress/model"] = nameof(ProgressVectorTests.LeafDraws_MatchVectors),
        ["progress/nonce"] = nameof(ProgressVectorTests.LeafDraws_MatchVectors),
        ["progress/piece_length"] = nameof(ProgressVectorTests.LeafDraws_MatchVectors),
        ["progress/sizes"] = nameof(ProgressVectorTests.LeafDraws_MatchVectors),
        ["reconciliation/fingerprints"] = nameof(ReconciliationVectorTests.Fingerprints_MatchVectors),
        ["reconciliation/salt"] = nameof(ReconciliationVectorTests.KeyFromSalt_MatchesVector),
        ["reconciliation/transcripts"] = nameof(ReconciliationVectorTests.Transcripts_MatchVectorsByteForByte),
        ["reconciliation/y"] = nameof(ReconciliationVectorTests.KeyFromSalt_MatchesVector),
        ["reconciliation/z"] = nameof(ReconciliationVectorTests.KeyFromSalt_MatchesVector),
        ["refusals/now_ms"] = nameof(RecordVectorTests.RejectedRecords_Verdicts_MatchVectors),
        ["refusals/offered"] = nameof(RecordVectorTests.RejectedRecords_Verdicts_MatchVectors),
        ["scores/epoch_salt"] = nameof(ScoreVectorTests.ViewEpoch_MatchesVector),
        ["scores/members"] = nameof(ScoreVectorTests.Monitors_MatchVectorsInOrder),
        ["scores/monitors"] = nameof(ScoreVectorTests.Monitors_MatchVectorsInOrder),
        ["scores/neg_log2"] = nameof(ScoreVectorTests.NegLog2_MatchesVectorsExactly),
        ["scores/scores"] = nameof(ScoreVectorTests.Scores_MatchVectorsAtEachStep),
        ["scores/weights"] = nameof(ScoreVectorTests.Weights_MatchVectors),
    };

    [Fact]
    public void EveryVector_IsReadByATest()
    {
        var files = RepositoryFiles.Below("docs/vectors", "").Select(path => Path.GetFileNameWithoutExtension(path)!);
        var parts = files.SelectMany(file => Vectors.Load(file).EnumerateObject()
            .Where(part => part.Name != "note").Select(part => $"{file}/{part.Name}"));
        Assert.Equal(_readBy.Keys.Order(StringComparer.Ordinal), parts.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void RecordVectors_CoverEveryKindAndAnUnknownOne()
    {
        var kinds = RecordVectorTests.Accepted.Select(vector => (RecordKind)vector.Int("kind")).ToHashSet();
        Assert.Equal(Enum.GetValues<RecordKind>().Except([RecordKind.None]), kinds.Where(Enum.IsDefined).Order());
        Assert.Contains(kinds, kind => !Enum.IsDefined(kind));
    }

    [Fact]
    public void RejectionVectors_CoverEveryVerdict() => Assert.Equal(
        Enum.GetNames<AddRecordResult>().Order(StringComparer.Ordinal),
        Vectors.LoadSection("refusals", "offered").EnumerateArray().Select(vector => vector.Text("verdict")).Distinct()
            .Order(StringComparer.Ordinal));
}
