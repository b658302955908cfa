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
    private const int MaxBytesWithoutAliases = RecordEnvelopeCodec.MaxBytes - 2048;
    private const int MaxBytesInRecord = RecordEnvelopeCodec.MaxBytes - 768, MaxUnlistedInRecord = 8;

    /// <summary>
    /// Decodes a valid catalogue entry body. Names end up in paths and commands, so an invalid model name or revision
    /// is replaced by one derived from the content. Rejecting it would lose the replicas that older versions stored
    /// under such names.
    /// </summary>
    public static CatalogueEntry Map(V1.Entry body)
    {
        var entry = MapWithoutAttachments(body);
        if (body.Attachments.Count + body.UnlistedCommits.Count == 0) return entry;
        var commits = body.Attachments.Concat(body.UnlistedCommits).Select(one => CommitCodec.Map(one, entry.Model));
        return entry.Attach(commits.OfType<CommitAttachment>());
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
        Selection = body.Selection,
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
        IsArriving = body.Arriving,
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
            body.Refs.Select(CommitCodec.Map), body.OtherNames, body.OffMain,
            body.OtherCommits.Select(one => new CommitAlias(one.Model, one.Commit, one.OffMain)), body.SourceTorrents),
    };

    /// <summary>Encodes an entry with all its commits. Aliases that would not fit in a record are left out.</summary>
    /// <exception cref="ArgumentException">The entry only describes an attached commit.</exception>
    public static V1.Entry Map(CatalogueEntry entry)
    {
        var body = MapWithoutAttachments(entry);
        body.Attachments.AddRange(entry.Attachments.Select(one => CommitCodec.Map(one, entry.Model)));
        body.UnlistedCommits.AddRange(entry.Commits.Unlisted.Select(one => CommitCodec.Map(one, entry.Model)));
        return body;
    }

    /// <summary>Returns a copy of an entry for the catalogue, in which each commit has a record of its own.</summary>
    public static V1.Entry WithoutCommits(V1.Entry entry)
    {
        var body = entry.Clone();
        body.Attachments.Clear();
        body.UnlistedCommits.Clear();
        return body;
    }

    /// <summary>
    /// Returns a copy of an entry with as many of the given commits as fit in a record: the last main first, then the
    /// latest withdrawals, then the others from the newest back.
    /// </summary>
    public static V1.Entry FitCommits(V1.Entry entry, CommitList commits)
    {
        var body = WithoutCommits(entry);
        var main = commits.Listed.OrderBy(one => one.Aliases.FindRef(GitRef.Main)?.SeenMs).TakeLast(1);
        var ranked = main.Concat(commits.Unlisted.TakeLast(MaxUnlistedInRecord)).Union(commits.Listed.Reverse());
        // Each has a field tag of two bytes.
        var bytes = body.CalculateSize();
        var fitting = ranked.TakeWhile(
            one => (bytes += 2 + CodedOutputStream.ComputeMessageSize(Encode(one))) <= MaxBytesInRecord).ToList();
        body.Attachments.AddRange(commits.Listed.Intersect(fitting).Select(Encode));
        body.UnlistedCommits.AddRange(commits.Unlisted.Intersect(fitting).Select(Encode));
        return body;

        V1.Attachment Encode(CommitAttachment commit) => CommitCodec.Map(commit, body.Model);
    }

    private static V1.Entry MapWithoutAttachments(CatalogueEntry entry)
    {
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
            Arriving = entry.IsArriving,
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
        body.Refs.AddRange(entry.Aliases.Refs.Select(CommitCodec.Map));
        body.OtherNames.AddRange(entry.Aliases.Names);
        (body.RepositoryId, body.Selection) = (entry.RepositoryId, entry.Selection);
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

    public static bool IsName(string text) => ModelName.Parse(text, out _) is not null;

    public static bool IsRevision(string text) => ModelName.ValidateRevision(text) is null;

    private static bool IsValidGeometry(V1.Entry body) =>
        body.PieceLength is >= 16 << 10 and <= 256 << 20 && ulong.IsPow2(body.PieceLength) &&
        body.Pieces is >= 1 and <= 1 << 24 && body.PiecesPerSlice is >= 1 and <= 1 << 24 &&
        body.SliceLeaves.Count is >= 1 and <= RecordBodyCodec.MaxSlices &&
        body.SliceLeaves.Count == (body.Pieces + body.PiecesPerSlice - 1) / body.PiecesPerSlice &&
        body.SliceLeaves.All(l => l <= int.MaxValue && l <= body.PiecesPerSlice * body.PieceLength >> 14) &&
        body.Bytes is >= 1 and <= 1UL << 50 && body.Files is >= 1 and <= 200_000 && body.Copies <= 64 &&
        body.MetainfoBytes is >= 1 and <= 64 << 20;
}
