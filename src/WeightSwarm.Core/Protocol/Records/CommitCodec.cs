using Google.Protobuf;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Converts attached commits to and from protobuf, for commit records and for entries.</summary>
internal static class CommitCodec
{
    private const ulong MaxSeenMs = 1UL << 62, MaxDateMs = 1UL << 47;

    /// <summary>Whether a commit record has a valid commit, and the hash of its body in its subject.</summary>
    public static bool IsValid(Record record) => record.Subject.Length == 2 * Hash256.Size
        && V1.CommitStatement.Parser.ParseFrom(record.Body).Commit is { } commit && Map(commit, model: "") is not null
        && new Hash256(record.Subject[Hash256.Size..]) == Hash256.Compute(record.Body);

    /// <summary>Decodes a well-formed commit record.</summary>
    public static SignedCommit Read(Record record) => record.GetDerived(static record =>
    {
        var body = V1.CommitStatement.Parser.ParseFrom(record.Body);
        long? signedMs = body.SignedMs == 0 ? null : (long)Math.Min(body.SignedMs, (ulong)record.IssuedMs);
        return new SignedCommit(record.Author, Map(body.Commit, model: "")!, signedMs) { IsRecord = true };
    });

    /// <summary>Encodes a commit record. For the date, see <see cref="SignedCommit.SignedMs"/>.</summary>
    public static UnsignedRecord Write(Hash256 model, CommitAttachment commit, long? signedMs)
    {
        var body = new V1.CommitStatement { Commit = Map(commit, model: ""), SignedMs = (ulong)(signedMs ?? 0) };
        byte[] subject = [.. model.ToArray(), .. Hash256.Compute(body.ToByteArray()).ToArray()];
        return new(RecordKind.Commit, subject, body, GossipRecordSet.CatalogueTtlMs);
    }

    public static GitRef Map(V1.GitRef one) =>
        new(one.Name, one.Tag, (long)Math.Min(one.SeenMs, MaxSeenMs)) { IsIncidental = one.Incidental };

    public static V1.GitRef Map(GitRef one) =>
        new() { Name = one.Name, Tag = one.IsTag, SeenMs = (ulong)one.SeenMs, Incidental = one.IsIncidental };

    // Older daemons accept any attachment, and all nodes must keep the same records, so an invalid one is skipped.
    public static CommitAttachment? Map(V1.Attachment body, string model)
    {
        if (body.Model.Length > 0) model = body.Model;
        if (!CatalogueEntryCodec.IsName(model) || !CatalogueEntryCodec.IsRevision(body.Revision)
            || body.Round > int.MaxValue || !ModelName.IsCommit(body.Revision.Split('+')[0])
            || body is not { Bytes: >= 1 and <= 1UL << 50, Files: >= 1 and <= 200_000, AddedMs: <= MaxDateMs }
            || !Hash256.TryRead(body.ManifestHash.Span, out var manifest)) return null;
        return new(model, body.Revision, manifest, (long)body.Bytes, (int)body.Files, (long)body.AddedMs)
        {
            ProofHash = Hash256.TryRead(body.ProofHash.Span, out var proof) ? proof : null,
            Aliases = ModelAliases.Create(body.Refs.Select(Map), [], body.OffMain),
            IsHistory = body.History,
            Hazards = [.. body.Hazards],
            WasPublic = body.WasPublic,
            Round = body.Round,
            LicenceTag = body.HasLicenceTag ? body.LicenceTag : null,
            Related = body.Needed is null
                ? null : RelatedModels.Create(body.Needed.Models.Select(WeightMetadataCodec.MapNeeded), []),
        };
    }

    public static V1.Attachment Map(CommitAttachment attachment, string model)
    {
        var body = new V1.Attachment
        {
            Model = attachment.Model == model ? "" : attachment.Model,
            Revision = attachment.Revision,
            ManifestHash = ByteString.CopyFrom(attachment.ManifestHash.ToArray()),
            ProofHash = ByteString.CopyFrom(attachment.ProofHash?.ToArray() ?? []),
            Bytes = (ulong)attachment.Bytes,
            Files = (uint)attachment.Files,
            AddedMs = (ulong)attachment.AddedMs,
            Refs = { attachment.Aliases.Refs.Select(Map) },
            OffMain = attachment.Aliases.IsOffMain,
            History = attachment.IsHistory,
            Hazards = { attachment.Hazards },
            WasPublic = attachment.WasPublic,
            Round = attachment.Round,
        };
        if (attachment.LicenceTag is { } tag) body.LicenceTag = tag;
        if (attachment.Related is { } related)
            body.Needed = new() { Models = { related.Required.Select(WeightMetadataCodec.MapNeeded) } };
        return body;
    }
}
