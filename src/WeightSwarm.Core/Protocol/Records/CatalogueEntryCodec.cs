using Google.Protobuf;
using Google.Protobuf.Collections;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Converts catalogue entries to and from protobuf record bodies. Requests to add a model to the catalogue use the same
/// format.
/// </summary>
internal static class CatalogueEntryCodec
{
    private const ulong MaxSeenMs = 1UL << 62, MaxDateMs = 1UL << 47;
    private const int MaxBytesWithoutAliases = RecordEnvelopeCodec.MaxBytes - 2048;

    /// <summary>
    /// Decodes a valid catalogue entry body. Names end up in paths and commands, so an invalid model name or revision
    /// is replaced by one derived from the content. Rejecting it would lose the replicas that older versions stored
    /// under such names.
    /// </summary>
    public static CatalogueEntry Map(V1.Entry body)
    {
        var entry = MapWithoutAttachments(body);
        return body.Attachments.Count == 0 ? entry
            : entry.Attach(body.Attachments.Select(one => Map(one, entry.Model)).OfType<CommitAttachment>());
    }

    private static CatalogueEntry MapWithoutAttachments(V1.Entry body) => new()
    {
        ModelId = new Hash256(body.InfoHashV2.Span),
        Model = IsName(body.Model) ? body.Model : $"invalid-name/{Convert.ToHexStringLower(body.InfoHashV2.Span[..6])}",
        Revision = IsRevision(body.Revision) ? body.Revision : Convert.ToHexStringLower(body.ManifestHash.Span[..8]),
        Completeness = body.Extent switch
        {
            V1.Extent.Commit => ModelFileSetCompleteness.Commit,
            V1.Extent.Selection => ModelFileSetCompleteness.Selection,
            V1.Extent.Unconfirmed => ModelFileSetCompleteness.Unconfirmed,
            _ => ModelFileSetCompleteness.Unknown,
        },
        InfoHashV1 = [.. body.InfoHashV1.Span],
        ManifestHash = new Hash256(body.ManifestHash.Span),
        MetainfoHash = new Hash256(body.MetainfoHash.Span),
        MetainfoBytes = (long)body.MetainfoBytes,
        PieceLength = (long)body.PieceLength,
        Pieces = (int)body.Pieces,
        PiecesPerSlice = (int)body.PiecesPerSlice,
        Bytes = (long)body.Bytes,
        Files = (int)body.Files,
        Licence = PlainText.Sanitise(body.Licence),
        Source = PlainText.Sanitise(body.Source),
        Origin = body.Origin.Contains('`') ? "" : body.Origin,
        KeepsHiddenFiles = body.KeepsHiddenFiles,
        LicenceTag = body.HasLicenceTag ? body.LicenceTag : null,
        IsOldCommit = body.OldCommit,
        WasPublic = body.WasPublic,
        RepositoryId = body.RepositoryId.Length <= 64 ? PlainText.Sanitise(body.RepositoryId) : "",
        Tags = [.. body.Tags.Select(PlainText.Sanitise)],
        OllamaLayers = [.. body.OllamaLayers],
        // Any other length comes from a later version and is treated as absent.
        ProofHash = Hash256.TryRead(body.ProofHash.Span, out var proof) ? proof : null,
        Copies = (int)body.Copies,
        Active = body.State == V1.EntryState.Active,
        SliceLeaves = [.. body.SliceLeaves.Select(leaves => (int)leaves)],
        SharedFiles = SharedFilesCodec.Map(body.SharedFiles),
        WeightMetadata = body.Facts is null ? null : WeightMetadataCodec.Map(body.Facts),
        Aliases = ModelAliases.Create(
            body.Refs.Select(Map), body.OtherNames, body.OffMain,
            body.OtherCommits.Select(one => new CommitAlias(one.Model, one.Commit, one.OffMain)), body.SourceTorrents),
    };

    /// <summary>Encodes an entry. Aliases and attachments that would make the record too large are left out.</summary>
    /// <exception cref="ArgumentException">The entry only describes an attached commit.</exception>
    public static V1.Entry Map(CatalogueEntry entry)
    {
        if (entry.Attachment is not null)
            throw new ArgumentException($"{entry.Revision} is an attached commit, not an entry", nameof(entry));
        var body = new V1.Entry
        {
            Model = entry.Model,
            Revision = entry.Revision,
            Extent = entry.Completeness switch
            {
                ModelFileSetCompleteness.Commit => V1.Extent.Commit,
                ModelFileSetCompleteness.Selection => V1.Extent.Selection,
                ModelFileSetCompleteness.Unconfirmed => V1.Extent.Unconfirmed,
                _ => V1.Extent.Unspecified,
            },
            InfoHashV1 = ByteString.CopyFrom(entry.InfoHashV1.AsSpan()),
            InfoHashV2 = ByteString.CopyFrom(entry.ModelId.ToArray()),
            ManifestHash = ByteString.CopyFrom(entry.ManifestHash.ToArray()),
            MetainfoHash = ByteString.CopyFrom(entry.MetainfoHash.ToArray()),
            MetainfoBytes = (ulong)entry.MetainfoBytes,
            PieceLength = (ulong)entry.PieceLength,
            Pieces = (uint)entry.Pieces,
            PiecesPerSlice = (uint)entry.PiecesPerSlice,
            Bytes = (ulong)entry.Bytes,
            Files = (uint)entry.Files,
            Licence = entry.Licence,
            Source = entry.Source,
            Origin = entry.Origin,
            KeepsHiddenFiles = entry.KeepsHiddenFiles,
            OldCommit = entry.IsOldCommit,
            WasPublic = entry.WasPublic,
            OffMain = entry.Aliases.IsOffMain,
            ProofHash = entry.ProofHash is { } proof ? ByteString.CopyFrom(proof.ToArray()) : ByteString.Empty,
            Copies = (uint)entry.Copies,
            State = entry.Active ? V1.EntryState.Active : V1.EntryState.Withdrawn,
            Facts = entry.WeightMetadata is null ? null : WeightMetadataCodec.Map(entry.WeightMetadata),
        };
        if (entry.LicenceTag is { } tag) body.LicenceTag = tag;
        body.SliceLeaves.AddRange(entry.SliceLeaves.Select(leaves => (uint)leaves));
        // Only the entry of a model of several terabytes can be too large for its aliases.
        if (body.CalculateSize() > MaxBytesWithoutAliases) return body;
        body.Refs.AddRange(entry.Aliases.Refs.Select(Map));
        body.OtherNames.AddRange(entry.Aliases.Names);
        body.RepositoryId = entry.RepositoryId;
        AddWhatFits(body.Attachments, entry.Attachments.Select(one => Map(one, entry.Model)));
        AddWhatFits(body.OllamaLayers, entry.OllamaLayers);
        AddWhatFits(body.SourceTorrents, entry.Aliases.Torrents);
        AddWhatFits(body.OtherCommits, entry.Aliases.Commits.Select(
            one => new V1.CommitAlias { Model = one.Model, Commit = one.Commit, OffMain = one.IsOffMain }));
        AddWhatFits(body.Tags, entry.Tags);
        body.SharedFiles = SharedFilesCodec.Map(entry.SharedFiles, MaxBytesWithoutAliases - body.CalculateSize());
        return body;

        void AddWhatFits<T>(RepeatedField<T> list, IEnumerable<T> items)
        {
            list.AddRange(items);
            while (list.Count > 0 && body.CalculateSize() > MaxBytesWithoutAliases) list.RemoveAt(list.Count - 1);
        }
    }

    /// <summary>
    /// Returns when a catalogue entry was added and changed. Dates later than the record's issue time are clamped
    /// rather than rejected, because older daemons accept any value and all nodes must keep the same records.
    /// </summary>
    public static CatalogueEntryDates ReadDates(Record record) => record.GetBody(V1.Entry.Parser).Dates is { } dates
        ? new CatalogueEntryDates(
            (long)Math.Min(dates.AddedMs, (ulong)record.IssuedMs), Math.Min(dates.AddedSeq, record.Seq),
            (long)Math.Min(dates.ChangedMs, (ulong)record.IssuedMs))
        : new CatalogueEntryDates(record.IssuedMs, record.Seq, record.IssuedMs);

    /// <summary>
    /// Returns a catalogue entry's serialised body with its added and changed dates filled in, so that signing it again
    /// does not change them.
    /// </summary>
    public static ByteString WithDates(Record record)
    {
        var body = V1.Entry.Parser.ParseFrom(record.Body);
        body.Dates = WriteDates(ReadDates(record));
        return body.ToByteString();
    }

    public static V1.EntryDates WriteDates(CatalogueEntryDates dates) => new()
    {
        AddedMs = (ulong)dates.AddedMs,
        AddedSeq = dates.AddedSeq,
        ChangedMs = (ulong)dates.ChangedMs,
    };

    /// <summary>Whether the body is a valid catalogue entry for the model id in the record's subject.</summary>
    public static bool IsValid(V1.Entry body, ReadOnlySpan<byte> subject) =>
        body.Model.Length is > 0 and <= RecordBodyCodec.MaxTextLength &&
        body.Revision.Length is > 0 and <= RecordBodyCodec.MaxTextLength &&
        body.Licence.Length <= RecordBodyCodec.MaxTextLength && body.Source.Length <= RecordBodyCodec.MaxTextLength &&
        body.Origin.Length <= OriginUrl.MaxUrlLength && body.Origin.All(c => c is > ' ' and <= '~') &&
        body.InfoHashV1.Length == 20 && body.ManifestHash.Length == 32 && body.MetainfoHash.Length == 32 &&
        subject.Length == 32 && subject.SequenceEqual(body.InfoHashV2.Span) && IsValidGeometry(body) &&
        (body.Facts is null || WeightMetadataCodec.IsValid(body.Facts));

    /// <summary>
    /// Whether a catalogue entry's model name and revision are ones that the <c>add</c> command would accept.
    /// <see cref="IsValid"/> does not check this: older daemons keep records with invalid names, and all nodes must
    /// keep the same records.
    /// </summary>
    public static bool HasValidNames(V1.Entry body) => IsName(body.Model) && IsRevision(body.Revision);

    private static GitRef Map(V1.GitRef one) => new(one.Name, one.Tag, (long)Math.Min(one.SeenMs, MaxSeenMs));

    private static V1.GitRef Map(GitRef one) => new() { Name = one.Name, Tag = one.IsTag, SeenMs = (ulong)one.SeenMs };

    // Older daemons accept any attachment, and all nodes must keep the same records, so an invalid one is skipped.
    private static CommitAttachment? Map(V1.Attachment body, string model)
    {
        if (body.Model.Length > 0) model = body.Model;
        if (!IsName(model) || !IsRevision(body.Revision) || !ModelName.IsCommit(body.Revision.Split('+')[0])
            || body is not { Bytes: >= 1 and <= 1UL << 50, Files: >= 1 and <= 200_000, AddedMs: <= MaxDateMs }
            || !Hash256.TryRead(body.ManifestHash.Span, out var manifest)) return null;
        return new(model, body.Revision, manifest, (long)body.Bytes, (int)body.Files, (long)body.AddedMs)
        {
            ProofHash = Hash256.TryRead(body.ProofHash.Span, out var proof) ? proof : null,
            Aliases = ModelAliases.Create(body.Refs.Select(Map), [], body.OffMain),
            Hazards = [.. body.Hazards],
            WasPublic = body.WasPublic,
            LicenceTag = body.HasLicenceTag ? body.LicenceTag : null,
        };
    }

    private static V1.Attachment Map(CommitAttachment attachment, string model)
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
            Hazards = { attachment.Hazards },
            WasPublic = attachment.WasPublic,
        };
        if (attachment.LicenceTag is { } tag) body.LicenceTag = tag;
        return body;
    }

    private static bool IsName(string text) => ModelName.Parse(text, out _) is not null;

    private static bool IsRevision(string text) => ModelName.ValidateRevision(text) is null;

    private static bool IsValidGeometry(V1.Entry body) =>
        body.PieceLength is >= 16 << 10 and <= 256 << 20 && ulong.IsPow2(body.PieceLength) &&
        body.Pieces is >= 1 and <= 1 << 24 && body.PiecesPerSlice is >= 1 and <= 1 << 24 &&
        body.SliceLeaves.Count is >= 1 and <= RecordBodyCodec.MaxSlices &&
        body.SliceLeaves.Count == (body.Pieces + body.PiecesPerSlice - 1) / body.PiecesPerSlice &&
        body.SliceLeaves.All(l => l <= int.MaxValue && l <= body.PiecesPerSlice * body.PieceLength >> 14) &&
        body.Bytes is >= 1 and <= 1UL << 50 && body.Files is >= 1 and <= 200_000 && body.Copies <= 64 &&
        body.MetainfoBytes is >= 1 and <= 64 << 20;
}
